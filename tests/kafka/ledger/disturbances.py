"""What goes wrong, and when. Lanes run at the same time; each has its own random numbers, so its
sequence of disturbances depends only on the seed."""
import itertools
import random
import signal
import time

from cluster import elect
from elections import resume, suspend
from kafka import Refused
from ledger.readers import CLEAN, PARTITIONS, PATIENCE
from proxy import Switchable

BROKERS = (1, 2, 3)


def persist(what, action):
    """Repeats an action while the cluster refuses it, or it returns False or None."""
    end, result = time.monotonic() + PATIENCE, None
    while time.monotonic() < end:
        try:
            result = action()
            if result is not None and result is not False:
                return result
        except Refused as refused:
            result = refused
        time.sleep(0.5)
    raise SystemExit(f"{what}: not within {PATIENCE} s: {result}")


def insist(helper, *words):
    return persist(words, lambda: helper(*words))


# ---- The cluster

def state(scene, topic, partition=0):
    """Leader, replicas, in-sync replicas."""
    return persist(f"the state of {topic}", lambda: scene.describe(topic, partition))


def wait_in_sync(scene, topic, partition=0):
    """Returns leader and replicas."""
    def in_sync():
        leader, replicas, synced = state(scene, topic, partition)
        return leader > 0 and sorted(replicas) == synced and (leader, [*map(int, replicas)])
    return persist(f"{topic}-{partition} in sync", in_sync)


def revive(scene, broker):
    """Producers need two brokers, so the next one is not stopped before this one has caught up."""
    broker.begin()
    persist("a broker that listens", broker.listening)
    wait_in_sync(scene, "ledger")


def kill_broker(scene, node, seconds):
    scene.cluster.brokers[node].kill()
    time.sleep(seconds)
    revive(scene, scene.cluster.brokers[node])


def restart_broker(scene, node):
    broker = scene.cluster.brokers[node]
    broker.process.terminate()
    broker.process.wait(2 * PATIENCE)  # it waits up to five minutes for the controller
    revive(scene, broker)


def suspend_broker(scene, node, seconds):
    suspend(scene.cluster.brokers[node])
    time.sleep(seconds)
    resume(scene.cluster.brokers[node])


def assign(scene, topic, partition, replicas):
    insist(scene.helper, "reassign", topic, partition, ",".join(map(str, replicas)))


def reassign(scene, topic, partition, replicas):
    """The first replica is removed and added again. The next disturbance may meet it while it
    copies the log."""
    assign(scene, topic, partition, replicas[1:])
    persist("a replica removed", lambda: len(state(scene, topic, partition)[1]) == 2)
    assign(scene, topic, partition, replicas)


def move_leader(scene, topic, partition):
    leader, replicas = wait_in_sync(scene, topic, partition)
    at = replicas.index(leader) + 1
    assign(scene, topic, partition, replicas[at:] + replicas[:at])
    persist("an election", lambda: elect(scene, topic, partition) or True)


def delete_records(scene, partition, kept):
    """The new log start may be inside a batch, or inside an open transaction."""
    offset = max(0, int(insist(scene.helper, "end", "trimmed", partition)) - kept)
    with open(f"{scene.folder}/deleted", "a") as deleted:
        print(partition, offset, file=deleted)
    insist(scene.helper, "trim", "trimmed", partition, offset)


def elect_unclean(scene, seconds):
    """The leader alone gets some records, which krc reads; then its follower replaces it."""
    def is_elected():
        if state(scene, "unclean")[0] == follower:
            return True
        scene.helper("elect-unclean", "unclean", 0)
        return False

    leader, replicas = wait_in_sync(scene, "unclean")
    follower, brokers = sum(replicas) - leader, scene.cluster.brokers
    suspend(brokers[follower])
    persist("a leader alone", lambda: state(scene, "unclean")[::2] == (leader, [str(leader)]))
    for _ in range(2):  # the first may be in the response to the follower's last fetch
        insist(scene.helper, "bank", "note")
    scene.witness.run_to_end()
    time.sleep(seconds)
    brokers[leader].kill()
    resume(brokers[follower])
    persist("an unclean election", is_elected)
    revive(scene, brokers[leader])


def cluster_round(rng):
    def partition():
        topic = rng.choice(CLEAN)
        return topic, rng.randrange(PARTITIONS[topic])
    return [(kill_broker, rng.choice(BROKERS), rng.randrange(8)),
            (restart_broker, rng.choice(BROKERS)),
            (suspend_broker, rng.choice(BROKERS), rng.randrange(2, 12)),
            (elect_unclean, rng.randrange(5)),
            (move_leader, "__consumer_offsets", rng.randrange(2)),
            *((move_leader, *partition()) for _ in range(3)),
            *((reassign, *partition(), rng.sample(BROKERS, 3)) for _ in range(3)),
            *((delete_records, i % 2, rng.randrange(10)) for i in range(4))]


# ---- The network

def break_network(scene, fault, nodes, directions, seconds):
    for node in nodes:
        scene.proxies[node].fault, scene.proxies[node].directions = fault, directions
    time.sleep(seconds)
    for node in nodes:
        scene.proxies[node].fault = None


def network_round(rng):
    return [(break_network, fault, rng.sample(BROKERS, rng.choice((1, 1, 2, 3))),
             rng.sample(("requests", "responses"), rng.choice((1, 2))), rng.randrange(1, 9))
            for fault in Switchable.FAULTS]


# ---- The producers

def fence_producer(scene):
    insist(scene.clients, "bank", "fenced")


def abandon_transaction(scene):
    insist(scene.clients, "bank", "abandoned")


def kill_clients(scene, seed):
    scene.clients.kill()
    scene.begin_clients(seed)


def producer_round(rng):
    return [(fence_producer,), (fence_producer,), (abandon_transaction,),
            (kill_clients, rng.randrange(1 << 31))]


# ---- krc

def kill_krc(reader, seconds):
    reader.end(signal.SIGKILL)
    time.sleep(seconds)


def interrupt_krc(reader, seconds):
    reader.end(signal.SIGINT)
    time.sleep(seconds)


def suspend_krc(reader, seconds):
    suspend(reader.running)
    time.sleep(seconds)
    resume(reader.running)


def kill_starting_krc(reader, seconds):
    """A second kill, while krc recovers from the first."""
    reader.end(signal.SIGKILL)
    reader.keep_running()
    time.sleep(seconds)
    reader.end(signal.SIGKILL)


def reader_round(rng):
    """A session lasts six seconds."""
    return [(kill_starting_krc, rng.randrange(300) / 1000),
            *((how, rng.choice((0.1, 1, 3, 9))) for how in (kill_krc, interrupt_krc, suspend_krc))]


# ---- Lanes

def plan(seed, lane, make_round, longest_pause):
    """ROUND, PAUSE, DISTURBANCE, ARGUMENTS without end. A round has every kind of disturbance."""
    rng = random.Random(f"{seed} {lane}")
    for number in itertools.count():
        steps = make_round(rng)
        rng.shuffle(steps)
        for disturb, *arguments in steps:
            yield number, rng.randint(1, longest_pause), disturb, arguments


def run_lane(scene, lane, target, make_round, longest_pause, tend=lambda: None):
    """Ends when the time is over, but completes the first round however slow the machine is."""
    for number, pause, disturb, arguments in plan(scene.seed, lane, make_round, longest_pause):
        for second in range(pause):
            if second % 3 == 0:
                tend()
            if scene.failed.wait(1) or (number > 0 and scene.is_over.is_set()):
                return
        with open(f"{scene.folder}/schedule", "a") as schedule:
            print(time.strftime("%T"), lane, disturb.__name__, *arguments, file=schedule)
        tend()
        disturb(target, *arguments)


def lanes(scene):
    """The arguments of run_lane."""
    return [("cluster", scene, cluster_round, 7), ("network", scene, network_round, 20),
            ("producers", scene, producer_round, 40),
            *((reader.name, reader, reader_round, 20 * reader.way.members, reader.keep_running)
              for reader in scene.disturbed)]
