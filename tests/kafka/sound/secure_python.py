"""Runs a taught program as it is: secure_python.py PROGRAM [ARGUMENT]...

Each configuration begins with the properties in the file that SECURITY names.
"""

import logging
import os
import runpy
import sys
from pathlib import Path

from krc._calls import Config

lines = Path(os.environ["SECURITY"]).read_text().splitlines()
security = dict(line.split("=", 1) for line in lines)
plain_init = Config.__init__


def secure_init(self, properties, *more, **named):
    plain_init(self, security | dict(properties), *more, **named)


Config.__init__ = secure_init
logging.basicConfig(level=logging.WARNING)
del sys.argv[0]
runpy.run_path(sys.argv[0], run_name="__main__")
