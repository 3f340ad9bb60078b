import re
import subprocess
import sys
from importlib import metadata, resources


def test_the_guide_prints_what_it_shows(root, url, tmp_path):
    guide = (root / "docs/python.md").read_text().replace("http://127.0.0.1:8440", url)
    program, shown = ("".join(re.findall(f"```{kind}\n(.*?)```", guide, re.DOTALL)) for kind in ("python", "text"))
    assert subprocess.check_output([sys.executable, "-c", program], cwd=tmp_path, text=True) == shown


def test_the_package_is_typed_and_has_the_servers_version(root):
    version = re.search("<version>(.*?)</version>", (root / "pom.xml").read_text())[1]
    assert metadata.version("tidemark") == version.replace("-SNAPSHOT", ".dev0")
    assert (resources.files("tidemark") / "py.typed").is_file()
