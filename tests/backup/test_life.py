"""A sample of life.py's seeds."""

import pytest
from life import live


@pytest.mark.parametrize("seed", range(1, 4))
def test_a_life(seed, tmp_path):
    live(tmp_path, seed)
