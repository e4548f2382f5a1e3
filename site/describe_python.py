"""Prints the Python SDK's declarations and docstrings as JSON.

tests/sdk/reference_test.go defines the format, and turns it into docs/reference/sdk-python.md.
"""

from __future__ import annotations

import ast
import inspect
import json
import re
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

PACKAGE = Path(__file__).parent.parent / "sdk/python/src/herald_sdk"

Entry = dict[str, Any]


def statements(module: str) -> list[ast.stmt]:
    return ast.parse((PACKAGE / f"{module}.py").read_text(encoding="utf-8")).body


def documented(body: list[ast.stmt]) -> Iterator[tuple[ast.stmt, str]]:
    """Pairs each statement with the string below it, which documents a field or an alias."""
    for statement, below in zip(body, [*body[1:], None]):
        value = below.value if isinstance(below, ast.Expr) else None
        text = str(value.value) if isinstance(value, ast.Constant) else ""

        yield statement, inspect.cleandoc(text)


def spell(annotation: ast.expr | None) -> str:
    """Returns a type as a reader would write it."""
    if isinstance(annotation, ast.Subscript):
        name, inner = spell(annotation.value), annotation.slice
        parts = [spell(part) for part in (inner.elts if isinstance(inner, ast.Tuple) else [inner])]

        if name == "Union":
            return " | ".join(parts)
        if name == "Optional":
            return f"{parts[0]} | None"

        return f"{name}[{', '.join(parts)}]"

    text = ast.unparse(annotation) if annotation else ""
    if text == "Time":  # a private alias
        return "int | datetime"

    return text.replace("schema.", "").replace("'", '"')


def describe_function(function: ast.FunctionDef, name: str) -> Entry:
    doc, *parts = re.split(r"\n\n(Args|Returns|Example):\n", ast.get_docstring(function) or "")
    sections = {title: textwrap.dedent(text) for title, text in zip(parts[::2], parts[1::2])}
    described = dict(re.findall(r"(?m)^(\w+): (.*(?:\n .*)*)", sections.get("Args", "")))

    args = function.args
    positional = [arg for arg in args.args if arg.arg != "self"]
    without_default: list[ast.expr | None] = [None] * (len(positional) - len(args.defaults))
    defaults = [*without_default, *args.defaults, *args.kw_defaults]

    declared, parameters = [], []
    for arg, default in zip(positional + args.kwonlyargs, defaults):
        code = f"{arg.arg}: {spell(arg.annotation)}"
        if default:  # a name is one of the SDK's private constants
            code += " = ..." if isinstance(default, ast.Name) else f" = {ast.unparse(default)}"

        declared.append(code)
        parameters.append(
            {"name": arg.arg, "type": spell(arg.annotation), "doc": described.get(arg.arg, "")}
        )

    if args.kwonlyargs:
        declared.insert(len(positional), "*")

    returned = spell(function.returns)
    end = ")" if function.name == "__init__" else f") -> {returned}"
    result = {"type": returned, "doc": sections.get("Returns", "")}

    return {
        "name": name,
        "doc": doc,
        "signature": {"start": f"{name}(", "parameters": declared, "end": end},
        "parameters": parameters,
        "result": None if returned == "None" else result,
        "example": sections.get("Example", ""),
    }


def public_functions(body: list[ast.stmt]) -> Iterator[Entry]:
    for node in body:
        if isinstance(node, ast.FunctionDef) and not node.name.startswith("_"):
            yield describe_function(node, node.name)


def class_of(module: str) -> tuple[ast.ClassDef, ast.FunctionDef]:
    """Returns a module's class and its __init__."""
    found = next(node for node in statements(module) if isinstance(node, ast.ClassDef))

    return found, next(node for node in found.body if isinstance(node, ast.FunctionDef))


def describe_client() -> Iterator[Entry]:
    client, init = class_of("_client")

    yield {**describe_function(init, client.name), "doc": ast.get_docstring(client)}
    yield from public_functions(client.body)


def describe_error() -> Entry:
    error, init = class_of("_error")
    types = {arg.arg: arg.annotation for arg in init.args.args + init.args.kwonlyargs}

    fields = []
    for node, doc in documented(init.body):
        if match := re.match(r"self\.(\w+)", ast.unparse(node)):
            annotation = node.annotation if isinstance(node, ast.AnnAssign) else types[match[1]]
            fields.append({"name": match[1], "type": spell(annotation), "doc": doc})

    return {"name": error.name, "doc": ast.get_docstring(error), "fields": fields}


def describe_writer() -> Entry:
    writer, _ = class_of("_live_writer")

    methods = []
    for method in public_functions(writer.body):
        signature = method["signature"]
        method_type = "(" + ", ".join(signature["parameters"]) + signature["end"]
        methods.append({"name": method["name"], "type": method_type, "doc": method["doc"]})

    return {"name": writer.name, "doc": ast.get_docstring(writer), "methods": methods}


def field(name: str, annotation: ast.expr, doc: str, owner: ast.ClassDef | ast.Call) -> Entry:
    optional = any(keyword.arg == "total" for keyword in owner.keywords)

    return {"name": f"{name}?" if optional else name, "type": spell(annotation), "doc": doc}


def describe_types() -> list[Entry]:
    types: dict[str, Entry] = {"TypedDict": {"fields": []}}

    for node, doc in documented(statements("schema")):
        if isinstance(node, ast.ClassDef):
            fields = [one for base in node.bases for one in types[spell(base)]["fields"]]
            for member, text in documented(node.body):
                if isinstance(member, ast.AnnAssign):
                    fields.append(field(spell(member.target), member.annotation, text, node))

            types[node.name] = {"doc": ast.get_docstring(node), "fields": fields}

        elif isinstance(node, ast.Assign) and isinstance(node.value, ast.Call):
            # TypedDict("Name", {…}) has keys that are Python keywords. They can't have a docstring.
            keys = node.value.args[1]
            assert isinstance(keys, ast.Dict)
            fields = [
                field(spell(key).strip('"'), annotation, "See above.", node.value)
                for key, annotation in zip(keys.keys, keys.values)
            ]

            types[spell(node.targets[0])] = {"doc": doc, "fields": fields}

        elif isinstance(node, ast.Assign):
            name = spell(node.targets[0])
            types[name] = {"doc": doc, "definition": f"{name} = {spell(node.value)}"}

    del types["TypedDict"]

    return [{"name": name, **entry} for name, entry in types.items() if not name.startswith("_")]


if __name__ == "__main__":
    functions = public_functions(statements("_token") + statements("_webhook"))
    classes = [describe_error(), describe_writer()]

    print(json.dumps([*describe_client(), *functions, *classes, *describe_types()]))
