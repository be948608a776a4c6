"""Each test gets a cluster with two small topics, of which "b" is compacted."""

import pytest
from scene import Scene


@pytest.fixture
def s(tmp_path):
    with Scene(tmp_path) as scene:
        scene.cluster.create("a", 2)
        scene.cluster.create("b", compacted=True)
        scene.produce_everywhere()
        yield scene
