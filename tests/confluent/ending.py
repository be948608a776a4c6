"""ending.py LIBRARY CONFIG WORD... reads ten records in a wrapper, and ends as the words say."""

import gc
import importlib
import json
import sys
import threading
import time

library, config, *words = sys.argv[1:]

# A thread that ran a function of this module would keep its globals from being destroyed.
LOOP = "while True: call(*arguments)"


class Wrapper:
    def __init__(self):
        self.consumer = importlib.import_module(library).Consumer(json.loads(config))
        self.closes = "forgets" not in words
        if "cycle" in words:
            self.consumer.subscribe(["t"], on_assign=self.on_assign, on_revoke=self.on_revoke)
        else:
            self.consumer.subscribe(["t"])
        for _ in range(10):
            assert self.consumer.poll(90).error() is None

    def on_assign(self, *_):
        pass

    def on_revoke(self, consumer, _):
        print("revoked", consumer is self.consumer)

    def __del__(self):
        if "commits" in words:
            self.consumer.commit(asynchronous="waits" not in words)
        if self.closes:
            self.consumer.close()
        print("destroyed", flush=True)


def repeat(call, *arguments):
    scope = {"call": call, "arguments": arguments}
    threading.Thread(target=exec, args=(LOOP, scope), daemon=True).start()


wrapper = Wrapper()
if "closed" in words:
    wrapper.consumer.close()
if "daemon" in words:
    repeat(wrapper.consumer.assignment)
if "collected" in words:
    del wrapper
    for _ in range(3):
        thread = threading.Thread(target=gc.collect)
        (thread.start if "elsewhere" in words else thread.run)()
        time.sleep(0.02)
