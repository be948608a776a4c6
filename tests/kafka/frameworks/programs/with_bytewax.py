"""A bytewax dataflow that prints each record."""

import os

from bytewax import operators
from bytewax.connectors.kafka import KafkaSource
from bytewax.connectors.stdio import StdOutSink
from bytewax.dataflow import Dataflow

flow = Dataflow("numbers")
source = KafkaSource([os.environ["SERVERS"]], [os.environ["TOPIC"]], tail=False)
numbers = operators.map("parse", operators.input("read", flow, source), lambda one: int(one.value))
operators.output("print", numbers, StdOutSink())
