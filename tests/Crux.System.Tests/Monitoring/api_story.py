"""Drives 'crux api' as a user's script would, and checks every answer against the OpenAPI document. Arguments: the URL, the token's file."""
import json
import pathlib
import sys
import urllib.error
import urllib.request

import jsonschema

BASE, TOKEN = sys.argv[1], pathlib.Path(sys.argv[2]).read_text().strip()
SHOP = 'run clock1_1 x2\nonce greet1 {\n  exec "/bin/true"\n}\n'


def send(method, path, body=None):
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    request = urllib.request.Request(BASE + path, data, {"Authorization": f"Bearer {TOKEN}"}, method=method)
    try:
        return urllib.request.urlopen(request, timeout=150)
    except urllib.error.HTTPError as refusal:
        return refusal


def strict(schema):
    """OpenAPI 3.0 has 'nullable' where JSON Schema has the type null. A key that the document lacks is an error here."""
    if isinstance(schema, list):
        return [strict(item) for item in schema]
    if not isinstance(schema, dict):
        return schema
    plain = {key: strict(value) for key, value in schema.items()}
    if plain.get("type") == "object" and "properties" in plain and list(plain["properties"]) != ["warnings"]:
        plain = {"additionalProperties": False, "patternProperties": {"^warnings$": {}}, **plain}
    return {"anyOf": [plain, {"type": "null"}]} if schema.get("nullable") is True else plain


DOCUMENT = json.load(send("GET", "/openapi.json"))
jsonschema.validate(DOCUMENT, json.loads(pathlib.Path("/usr/share/openapi-specification/schemas/v3.0/schema.json").read_text()))
COMPONENTS = strict(DOCUMENT["components"])


def check(method, route, response, answer):
    responses = DOCUMENT["paths"][route]
    content = responses[method.lower()]["responses"]["200" if response.status == 200 else "default"]["content"]
    schema = strict(content[response.headers["Content-Type"]]["schema"])
    jsonschema.Draft4Validator({**schema, "components": COMPONENTS}).validate(answer)
    return answer


def call(method, route, name="", body=None, query="", status=200):
    response = send(method, route.format(name=name) + query, body)
    answer = json.load(response)
    assert response.status == status, (method, route, response.status, answer)
    return check(method, route, response, answer)


def follow(route, name, query, is_wanted):
    with send("GET", route.format(name=name) + query) as response:
        return next(line for line in (check("GET", route, response, json.loads(text)) for text in response) if is_wanted(line))


def running():
    return sorted((it["instance"], it["pid"]) for it in call("GET", "/instances", query="?service=clock1")["instances"] if it["state"] == "serving")


def versions():
    return [instance for instance, _ in running()]


def publish(version):
    script = f"#!/bin/sh\nwhile sleep 0.2; do echo version {version} tick $((n += 1)); done\n"
    call("PUT", "/programs/{name}", f"clock1_{version}", script.encode(), "?filename=clock.sh")


publish(1)
plan = call("POST", "/lists/{name}/plan", "clock", {"source": SHOP})
assert plan["services"][0]["totals"] == {"start": 2}, plan
assert call("PUT", "/lists/{name}", "clock", {"source": SHOP, "ifPlan": plan["planId"], "wait": True})["done"]
assert follow("/services/{name}/logs", "clock1", "?follow&tail=0", lambda line: True)["text"].startswith("version 1 tick")
follow("/instances", "", "?watch&service=clock1", lambda answer: len(answer["instances"]) == 2)

publish(2)
assert call("POST", "/rollouts/{name}", "clock1", {"wait": True})["done"]
follow("/services/{name}/logs", "clock1", "?follow", lambda line: line["text"].startswith("version 2"))
assert call("POST", "/rollouts/{name}/revert", "clock1", {"wait": True})["done"]
assert versions() == ["clock1_1"] * 2, running()
follow("/events", "", "?follow&service=clock1", lambda event: "was reverted" in event["text"])

# Scaling keeps the version that an update has brought, although the list names another, and ignores a newer one.
publish(3)
call("POST", "/rollouts/{name}", "clock1", {"wait": True})
publish(4)
before = running()
call("POST", "/services/{name}/scale", "clock1", {"count": 3, "wait": True})
assert versions() == ["clock1_3"] * 3 and set(before) < set(running()), (before, running())
assert call("GET", "/lists/{name}", "clock")["lists"][0]["source"].startswith("run clock1_3 x3\n")

refusal = call("PUT", "/lists/{name}", "clock", {"source": 'run clock1_3 x3 where rack == "typo"'}, status=409)
assert "--allow-stop" in refusal["error"]["message"], refusal
assert call("POST", "/jobs/{name}/run", "greet1", {"wait": True})["done"]
with send("POST", "/services/clock1/exec", {"command": ["tr", "a-z", "A-Z"], "input": "quiet"}) as response:
    parts = [check("POST", "/services/{name}/exec", response, json.loads(line)) for line in response]
assert "".join(part["output"] for part in parts) == "QUIET" and parts[-1]["exitCode"] == 0, parts

for route, operations in DOCUMENT["paths"].items():
    if "get" in operations and "{" not in route:
        call("GET", route, query={"/views/history": "?service=clock1", "/views/drain": "?node=node1"}.get(route, ""))
call("GET", "/services/{name}", "clock1")
call("GET", "/rollouts/{name}/history", "clock1")
assert call("DELETE", "/lists/{name}", "clock", query="?wait")["done"]
print("The story has ended.")
