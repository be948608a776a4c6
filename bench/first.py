"""Round trips to a distant broker: until the first record, and of whole commands."""
import subprocess

from far import delayed
from loaded import FAR_PROTOCOLS, Broker
from measure import BUILD, Runs, table
from readers import KRC, NATIVE, Topic, readers, warm_up

SHORT = Topic(1200, 12)
ROUND_TRIP_MS, RUNS = 60, 2
SECONDS = {"PLAINTEXT": 1, "SSL": 1, "SASL_SSL": 2}  # for which a reader follows the topic


def trips(seconds: float) -> str:
    return f"{1000 * seconds / ROUND_TRIP_MS:.1f}"


def repeat(command: list[str], work: str) -> Runs:
    runs = Runs()
    for _ in range(RUNS):
        runs.run(command, work)
    return runs


def earliest(runs: Runs, seconds: int) -> str:
    waits = [float(said.split()[1]) - began
             for said, began in zip(runs.said, runs.began, strict=True) if said]
    return trips(min(waits)) if waits else f"over {trips(seconds)}"


def first_records(broker: Broker, protocol: str, work: str) -> dict[str, str]:
    settings = [f"BENCH_CA={work}/certificates/authority.crt"] if "SSL" in protocol else []
    settings += ["BENCH_USER=bench"] if "SASL" in protocol else []
    seconds = SECONDS[protocol]
    with delayed(broker.far_ports[protocol], 0) as server:
        warm_up({KRC: ["env", *settings, *readers(server, SHORT)[KRC]]}, work)
    with delayed(broker.far_ports[protocol], ROUND_TRIP_MS) as server:
        commands = readers(server, SHORT, NATIVE, str(seconds))
        taken = {name: Runs() for name in commands}
        for name in [*commands] * RUNS:
            taken[name].run(["env", *settings, *commands[name]], work)
    return {name: earliest(runs, seconds) for name, runs in taken.items()}


def command_table(broker: Broker, work: str) -> str:
    subprocess.run([f"{BUILD}/krc", "offsets", "reset", "-b", broker.bootstrap, "-g", "first", "-t",
                    SHORT.name, "--to-offset", "50", "--execute"], check=True, capture_output=True)
    with delayed(broker.far_ports["PLAINTEXT"], ROUND_TRIP_MS) as server:
        flags = {"read -c 1": ["-t", SHORT.name], "read -e": ["-t", SHORT.name],
                 "offsets lag": ["-g", "first"],
                 "offsets migrate": ["-g", "first", "--to-bootstrap-server", server,
                                     "--to-group", "second"]}
        rows = [[name, trips(min(repeat([f"{BUILD}/krc", *name.split(), "-b", server, *more],
                                        work).wall))]
                for name, more in flags.items()]
    return table(["command", KRC], rows)


def measure_first(broker: Broker, work: str) -> None:
    columns = [first_records(broker, protocol, work) for protocol in FAR_PROTOCOLS]
    print(f"## Round trips\n\nFrom the start of the process to its first record, in round trips of "
          f"{ROUND_TRIP_MS} ms; the best of {RUNS} runs.\nThe readers follow {SHORT.partitions} "
          f"partitions from offset 0. The SASL mechanism is PLAIN.\n")
    print(table(["reader", *FAR_PROTOCOLS],
                [[name, *(cells[name] for cells in columns)] for name in columns[0]]))
    print("Whole commands, without TLS. The migration is a dry run to another group of the same "
          "cluster,\nso it compares no records.\n")
    print(command_table(broker, work))
