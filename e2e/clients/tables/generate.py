"""Generates sequences of requests. They use few keys and values, so that conditions often hold. Some are invalid."""

import random
from collections.abc import Callable, Iterator

from e2e.clients.tables.connection import Json, attribute_definitions, definition, key_schema

SCALARS = {
    "S": ["a", "ab", "b", "é", "\uffee", "😀"],
    "N": ["0", "1", "2", "-1", "10", "1.5", "-0.25", "9" * 38],
    "B": ["AA==", "AAE=", "AQ==", "/w=="],
}
ODD_VALUES = [
    *({"N": text} for text in ["", "x", "1e3", "01.50", "-0", "1e126", "1e-131", "1" * 39]),
    *[{}, {"S": ""}, {"B": ""}, {"SS": []}, {"SS": ["a", "a"]}, {"NULL": False}, {"S": "a", "N": "1"}],
]
# The type that each attribute usually has. `g` and `n` are the keys of the index.
ATTRIBUTES = {"g": "S", "n": "N", "s": "S", "c": "N", "b": "B", "f": "BOOL", "z": "NULL", "l": "L", "m": "M"}
ATTRIBUTES |= {"ss": "SS", "ns": "NS", "bs": "BS"}
COMPARATORS = {"EQ": "=", "LT": "<", "LE": "<=", "GT": ">", "GE": ">=", "NE": "<>"}
VALUE_COUNTS = {"NULL": 0, "NOT_NULL": 0, "BETWEEN": 2, "IN": 2, "CONTAINS": 1, "NOT_CONTAINS": 1, "BEGINS_WITH": 1}
INDEX_KEYS = {"g": "S", "n": "N"}


class Generator(random.Random):
    def sequence(self, table: str) -> Iterator[tuple[str, Json]]:
        self.keys = {name: self.choice("SSNB") for name in self.choice([["h"], ["h", "r"]])}
        yield from self.creation(table)
        operations = {"PutItem": self.put, "UpdateItem": self.update, "DeleteItem": self.delete, "GetItem": self.get}
        operations |= {"Query": self.query, "Scan": self.scan, "UpdateTimeToLive": self.time_to_live}
        for _ in range(4):
            yield "PutItem", {"TableName": table, "Item": self.item()}
        for operation in self.choices(list(operations), [8, 32, 4, 4, 12, 8, 1], k=12):
            self.names: Json = {}
            self.values: Json = {}
            self.prefers_legacy = self.chance(0.3)
            members = {"TableName": "missing" if self.is_odd() else table, **operations[operation]()}
            if self.is_odd():
                self.placeholder(self.value("S"))
            members |= {"ExpressionAttributeNames": self.names} if self.names else {}
            yield operation, members | ({"ExpressionAttributeValues": self.values} if self.values else {})
        for operation in ("Scan", "DescribeTimeToLive", "DescribeTable", "DeleteTable"):
            yield operation, {"TableName": table}

    def creation(self, table: str) -> Iterator[tuple[str, Json]]:
        kind = self.choice(["ALL", "KEYS_ONLY", "INCLUDE"])
        projection = {"ProjectionType": kind} | ({"NonKeyAttributes": ["s", "m"]} if kind == "INCLUDE" else {})
        index = {"IndexName": "owners", "KeySchema": key_schema(*INDEX_KEYS), "Projection": projection}
        members = definition(table, **self.keys) | {"GlobalSecondaryIndexes": [index]}
        members["AttributeDefinitions"] += attribute_definitions(INDEX_KEYS)
        if self.chance(0.1):
            omitted = self.choice(list(members))
            yield "CreateTable", {name: value for name, value in members.items() if name != omitted}
        yield from [("CreateTable", members)] * (2 if self.chance(0.05) else 1)

    def chance(self, probability: float) -> bool:
        return self.random() < probability

    def is_odd(self) -> bool:
        return self.chance(0.005)

    def is_legacy(self) -> bool:
        return self.prefers_legacy != self.is_odd()

    def maybe(self, probability: float, members: Callable[[], Json]) -> Json:
        return members() if self.chance(probability) else {}

    def one_of(self, probability: float, member: str, *values: object) -> Json:
        return self.maybe(probability, lambda: {member: self.choice(values)})

    def value(self, kind: str, depth: int = 2) -> Json:
        if self.is_odd():
            return self.choice(ODD_VALUES)
        if self.chance(0.02):
            kind = self.choice(list(ATTRIBUTES.values()))
        if kind == "L":
            return {"L": [self.value(self.choice("SSNM"), depth - 1) for _ in range(self.randint(0, 2 * depth))]}
        if kind == "M":
            return {"M": {name: self.value(ATTRIBUTES[name], depth - 1) for name in self.sample("sclm", depth)}}
        if kind in ("BOOL", "NULL"):
            return {kind: kind == "NULL" or self.chance(0.5)}
        members = self.sample(SCALARS[kind[0]], self.randint(1, 3))
        return {kind: members[0] if kind in SCALARS else members}

    def partition(self, kind: str) -> Json:
        return self.value(kind) if self.chance(0.1) else {kind: self.choice(SCALARS[kind][:2])}

    def key(self) -> Json:
        key = {name: self.partition(kind) for name, kind in self.keys.items() if not self.is_odd()}
        return key | self.maybe(0.005, lambda: {"s": self.value("S")})

    def item(self) -> Json:
        attributes = {name: self.value(kind) for name, kind in ATTRIBUTES.items() if self.chance(0.7)}
        return attributes | self.maybe(0.8, lambda: {"g": self.partition("S")}) | self.key()

    def attribute(self, kinds: str = "") -> tuple[str, str]:
        if self.chance(0.04):
            return self.choice(list((ATTRIBUTES | self.keys).items()))
        return self.choice([(name, kind) for name, kind in ATTRIBUTES.items() if not kinds or kind in kinds.split()])

    def path(self, kinds: str = "") -> tuple[str, str]:
        """A path, and the usual type of its value."""
        name, kind = self.attribute(kinds)
        if self.chance(0.1):
            return self.choice(["l[0]", "l[1]", "l[2]", "l[9]", "m.l[0]", "m[0]"]), kind if kinds else "S"
        if self.chance(0.2):
            self.names[f"#{name}"] = name
            name = f"#{name}"
        return self.choices(["", "m.", "m.m.", "l[0]."], [40, 5, 1, 1])[0] + name, kind

    def placeholder(self, value: Json) -> str:
        name = f":v{len(self.values)}"
        self.values[name] = value
        return name

    def operand(self, kind: str) -> str:
        return self.path(kind)[0] if self.chance(0.15) else self.placeholder(self.value(kind))

    def mutated(self, text: str) -> str:
        at = self.randrange(len(text))
        if self.chance(0.03):
            return text[:at] + self.choice(["", " ", "(", ")", ",", ".", "-", "\n", "_"]) + text[at + 1 :]
        return text.lower() if self.chance(0.1) else text

    def test(self) -> str:
        form = self.choice(
            [*COMPARATORS.values(), "=", "BETWEEN", "IN", "exists", "not_exists", "type", "begins", "contains", "size"]
        )
        kinds = {"begins": "S B", "contains": "S B SS NS BS L"}.get(form, "S N B" if form[0] in "<>B" else "")
        path, kind = self.path(kinds)
        match form:
            case "BETWEEN":
                return f"{path} BETWEEN {self.operand(kind)} AND {self.operand(kind)}"
            case "IN":
                return f"{path} IN ({self.operand(kind)}, {self.operand(kind)})"
            case "exists" | "not_exists":
                return f"attribute_{form}({path})"
            case "type":
                return f"attribute_type({path}, {self.placeholder({'S': self.choice([kind, kind, 'S', 'X'])})})"
            case "begins":
                return f"begins_with({path}, {self.operand(kind)})"
            case "contains":
                return f"contains({path}, {self.operand(kind[0] if kind[0] in SCALARS else self.choice('SNM'))})"
            case "size":
                return f"size({path}) {self.choice(list(COMPARATORS.values()))} {self.operand('N')}"
        return f" {form} ".join([path, self.operand(kind)][:: self.choice([1, 1, -1])])

    def expression(self, depth: int = 2) -> str:
        text = (
            self.test()
            if depth == 0 or self.chance(0.65)
            else self.choice([" AND ", " OR "]).join(self.expression(depth - 1) for _ in range(2))
        )
        return self.choices([text, f"({text})", f"NOT {text}", f"NOT ({text})"], [8, 2, 1, 1])[0]

    def comparison(self, kind: str, operator: str) -> Json:
        count = self.randint(0, 2) if self.chance(0.02) else VALUE_COUNTS.get(operator, 1)
        kind = kind[0] if "CONTAINS" in operator and kind.endswith("S") else kind
        return {"ComparisonOperator": operator, "AttributeValueList": [self.value(kind) for _ in range(count)]}

    def legacy_test(self, member: str, kind: str) -> Json:
        if member != "Expected" or self.chance(0.5):
            return self.comparison(kind, self.choice([*COMPARATORS, *VALUE_COUNTS]))
        value = {"Value": self.value(kind)}
        valid = [value, {"Exists": False}, value | {"Exists": True}, value | {"ComparisonOperator": "NE"}]
        return self.choice(4 * valid + [{}, {"Exists": True}, value | {"Exists": False}])

    def condition(self, member: str, legacy: str) -> Json:
        if self.chance(0.5):
            return {}
        if not self.is_legacy():
            return {member: self.mutated(self.expression())}
        attributes = [self.attribute(self.choice(["", "S N B"])) for _ in range(self.randint(1, 2))]
        tests = {name: self.legacy_test(legacy, kind) for name, kind in attributes}
        return {legacy: tests} | self.one_of(0.5 if len(tests) == 2 else 0.02, "ConditionalOperator", "AND", "OR")

    def write(self, *returned: str) -> Json:
        members = self.one_of(0.8, "ReturnValues", "NONE", "ALL_OLD", *returned) | self.one_of(
            0.01, "ReturnValues", "ALL_NEW"
        )
        members |= self.one_of(0.3, "ReturnValuesOnConditionCheckFailure", "NONE", "ALL_OLD")
        return members | self.condition("ConditionExpression", "Expected")

    def put(self) -> Json:
        return {"Item": self.item()} | self.write()

    def delete(self) -> Json:
        return {"Key": self.key()} | self.write()

    def term(self, kind: str) -> str:
        if self.chance(0.2):
            return f"if_not_exists({self.path(kind)[0]}, {self.operand(kind)})"
        return (
            f"list_append({self.term(kind)}, {self.term(kind)})"
            if kind == "L" and self.chance(0.3)
            else self.operand(kind)
        )

    def action(self, clause: str) -> str:
        path, kind = self.path({"ADD": "N SS NS BS", "DELETE": "SS NS BS"}.get(clause, ""))
        if clause == "SET":
            terms = [self.term(kind) for _ in range(2 if self.chance(0.5 if kind == "N" else 0.01) else 1)]
            return f"{path} = {self.choice([' + ', '-']).join(terms)}"
        return path if clause == "REMOVE" else f"{path} {self.placeholder(self.value(kind))}"

    def legacy_action(self) -> tuple[str, Json]:
        action = self.choice(["PUT", "ADD", "DELETE"])
        has_value = self.chance(0.4 if action == "DELETE" else 0.98)
        name, kind = self.attribute({"ADD": "N SS NS L", "DELETE": "SS NS BS" * has_value}.get(action, ""))
        return name, self.one_of(0.9, "Action", action) | ({"Value": self.value(kind)} if has_value else {})

    def update(self) -> Json:
        members = {"Key": self.key()} | self.write("ALL_NEW", "UPDATED_OLD", "UPDATED_NEW")
        if self.chance(0.02):
            return members
        if self.is_legacy():
            return members | {"AttributeUpdates": dict(self.legacy_action() for _ in range(self.randint(1, 3)))}
        clauses = self.sample(["SET", "SET", "REMOVE", "ADD", "DELETE"], self.choice([1, 1, 2]))
        parts = [f"{clause} " + ", ".join(self.action(clause) for _ in range(self.randint(1, 2))) for clause in clauses]
        return members | {"UpdateExpression": self.mutated(" ".join(parts))}

    def projection(self) -> Json:
        if self.is_legacy():
            return {"AttributesToGet": [self.attribute()[0] for _ in range(self.randint(1, 3))]}
        return {"ProjectionExpression": self.mutated(", ".join(self.path()[0] for _ in range(self.randint(1, 3))))}

    def get(self) -> Json:
        return {"Key": self.key()} | self.maybe(0.7, self.projection)

    def page(self, legacy_filter: str) -> Json:
        members = self.one_of(0.3, "IndexName", "owners") | self.one_of(0.005, "IndexName", "missing")
        members |= self.one_of(0.4, "Limit", 1, 2, 3) | self.one_of(0.005, "Limit", 0, -1)
        members |= self.one_of(
            0.1, "Select", "COUNT", "ALL_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES", "SPECIFIC_ATTRIBUTES"
        )
        members |= self.one_of(0.1, "ConsistentRead", True, False)
        return members | self.maybe(0.2, self.projection) | self.condition("FilterExpression", legacy_filter)

    def scan(self) -> Json:
        return self.page("ScanFilter") | self.one_of(0.2, "TotalSegments", 1, 2, 3)

    def query(self) -> Json:
        members = self.page("QueryFilter") | self.one_of(0.4, "ScanIndexForward", True, False)
        (name, kind), *sort = (INDEX_KEYS if "IndexName" in members else self.keys).items()
        tests = {
            name: {"ComparisonOperator": "LT" if self.is_odd() else "EQ", "AttributeValueList": [self.partition(kind)]}
        }
        for name, kind in sort * self.chance(0.6) + [("s", "S")] * self.is_odd():
            tests[name] = self.comparison(kind, self.choice([*COMPARATORS, "BETWEEN", "BEGINS_WITH"]))
        if "IndexName" not in members:
            members |= self.maybe(0.1, lambda: {"ExclusiveStartKey": self.key()})
        if self.is_legacy():
            return members | {"KeyConditions": tests}
        parts = []
        for name, test in self.sample(list(tests.items()), len(tests)):
            operator, values = (
                test["ComparisonOperator"],
                " AND ".join(map(self.placeholder, test["AttributeValueList"])),
            )
            parts.append(
                f"begins_with({name}, {values})"
                if operator == "BEGINS_WITH"
                else f"{name} {COMPARATORS.get(operator, operator)} {values}"
            )
        return members | {"KeyConditionExpression": self.mutated((" OR " if self.is_odd() else " AND ").join(parts))}

    def time_to_live(self) -> Json:
        return {"TimeToLiveSpecification": {"Enabled": self.chance(0.7), "AttributeName": "expires"}}
