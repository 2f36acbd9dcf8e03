"""Lets MkDocs build pages that are written for GitHub. MkDocs itself checks the links."""

import os
import re
import shutil
from pathlib import Path
from zipfile import ZipFile

from markdown_it import MarkdownIt
from mkdocs.structure.files import File, InclusionLevel

ROOT = Path(__file__).resolve().parents[2]
JAVADOC = ROOT / "target/reports/apidocs"
CONSOLE = ROOT / "cluster/src/main/resources/io/pekkoraft/internal/node/http/console"
PAGES = ["*.md", "*/README.md", "docs/**/*.md"]
PICTURES = ["docs/**/*.png", "docs/**/*.svg"]
CODE_OR_LINK = re.compile(r"```.*?```|`[^`\n]*`|\]\((?P<path>[^):#\s]+)(?=[)#])", re.DOTALL)


def on_files(files, config):
    def add(path, **arguments):
        uri = path.relative_to(ROOT).as_posix()
        if uri not in files.src_uris:
            files.append(File.generated(config, uri, **arguments))

    def link_on_site(match, page):
        """Gives a linked source file or directory a page, and links to that page."""
        if not match["path"]:
            return match[0]
        target = (page.parent / match["path"]).resolve()
        if target in pages + pictures or not target.exists() or not target.is_relative_to(ROOT):
            return match[0]
        shown = target / "README.md"
        if shown not in pages:
            # Web servers hide names that begin with a dot.
            shown = ROOT / f"source/{target.relative_to(ROOT)}.md".replace("/.", "/")
            add(shown, content=source_page(target), inclusion=InclusionLevel.NOT_IN_NAV)
        return "](" + os.path.relpath(shown, page.parent)

    pages, pictures = find(PAGES), find(PICTURES)
    for page in pages:
        text = convert_blocks(page.read_text("utf-8"))
        add(page, content=CODE_OR_LINK.sub(lambda match: link_on_site(match, page), text))
    for picture in pictures:
        add(picture, abs_src_path=str(picture))
    add(ROOT / "api/index.html", abs_src_path=str(JAVADOC / "index.html"))
    add(ROOT / "icon.svg", abs_src_path=str(CONSOLE / "icon.svg"))
    add(ROOT / "colors.css", content=console_colors())
    add(ROOT / "mermaid/mermaid.min.js", content=mermaid_file("dist/mermaid.min.js"))
    add(ROOT / "mermaid/LICENSE", content=mermaid_file("LICENSE"))


def on_page_markdown(markdown, page, **_):
    """Ranks the pages for contributors lower in a search."""
    if page.file.src_uri.startswith("docs/internals/"):
        page.meta["search"] = {"boost": 0.3}


def on_post_build(config):
    shutil.copytree(JAVADOC, Path(config.site_dir, "api"), dirs_exist_ok=True)


def find(patterns):
    return sorted(path for pattern in patterns for path in ROOT.glob(pattern))


def console_colors():
    """Returns the console's light and dark colors, under the selectors of the site's theme."""
    light, dark = re.findall(r"^:root\S* (\{.*?\})", (CONSOLE / "base.css").read_text("utf-8"), re.DOTALL | re.MULTILINE)
    return f'body {light}\nbody[data-md-color-scheme="slate"] {dark}\n'


def mermaid_file(name):
    with ZipFile(os.environ["MERMAID_JAR"]) as jar:
        return jar.read(next(path for path in jar.namelist() if path.endswith("/" + name)))


def source_page(path):
    text = "\n".join(sorted(os.listdir(path))) if path.is_dir() else path.read_text("utf-8")
    return f"""---
hide: [navigation, toc]
search: {{exclude: true}}
---
# {path.name}

`{path.relative_to(ROOT)}` in the repository:

``````{path.suffix[1:]}
{text}
``````
"""


def convert_blocks(text):
    """Converts GitHub's lists and tables to those of Python-Markdown.

    Python-Markdown needs a blank line before a list, four spaces in the further lines of an item,
    and no backslash before a bar in a table's code.
    """
    lines = text.split("\n")
    after_blank, is_loose = [], False
    for token in MarkdownIt().enable("table").disable("inline").parse(text):
        first, end = token.map or (0, 0)
        if token.type == "list_item_open":
            padding = " " * (3 - len(token.info + token.markup))
            lines[first + 1 : end] = [padding + line for line in lines[first + 1 : end]]
            if token.level == 1 and is_loose:
                after_blank.append(first)
        elif token.type.endswith("_list_open") and token.level == 0:
            is_loose = "" in lines[first : end - 1]
            after_blank.append(first)
        elif token.type == "tr_open":
            lines[first] = re.sub(r"`[^`]*`", lambda code: code[0].replace(r"\|", "|"), lines[first])
    return "\n".join("\n" + line if n in after_blank else line for n, line in enumerate(lines))
