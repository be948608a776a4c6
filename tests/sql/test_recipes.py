"""Runs the page of recipes as a new user would."""

import os
import subprocess
import sys

from logs import KRC
from stacks import url_of


def test_the_recipes(broker, servers):
    (postgres := servers["postgresql"]).query("CREATE DATABASE recipes", autocommit=True)
    variables = {"KAFKA": broker.bootstrap, "DATABASE": url_of(postgres, "recipes"), "PORT": "0"}
    variables["PATH"] = f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}"
    command = sys.executable, "tests/tooling/docs.py", KRC, "docs/consume/recipes.md"
    subprocess.run(command, env=os.environ | variables, check=True)
