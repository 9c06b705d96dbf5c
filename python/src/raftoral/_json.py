"""JSON that keeps every digit. The standard encoder cannot write a `Decimal` as a number."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Mapping
from decimal import Decimal
from typing import Any


class _Parsed(Decimal):
    """Keeps its spelling, which tells Java whether an untyped number is a Double or a BigDecimal."""

    def __init__(self, text: str) -> None:
        self.text = text


def decode(data: bytes) -> Any:
    return json.loads(data, parse_float=_Parsed)


def encode(value: object) -> bytes:
    # Half of a surrogate pair becomes a JSON escape.
    return _write(value).encode(errors="backslashreplace")


def _write(value: object) -> str:
    if isinstance(value, Decimal):
        return _write_decimal(value)
    if isinstance(value, Mapping):
        return "{" + ",".join(f"{_write_key(key)}:{_write(each)}" for key, each in value.items()) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(_write, value)) + "]"
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return _write({field.name: getattr(value, field.name) for field in dataclasses.fields(value)})
    return _write_scalar(value)


_write_scalar = json.JSONEncoder(allow_nan=False, ensure_ascii=False).encode


def _write_key(key: object) -> str:
    if not isinstance(key, (str, int)):
        raise TypeError(f"a key must be a string or an integer, but is a {type(key).__name__}")
    return _write_scalar(key if isinstance(key, str) else _write_scalar(key))


def _write_decimal(value: Decimal) -> str:
    if not value.is_finite():
        raise ValueError(f"JSON has no number {value}")
    if isinstance(value, _Parsed):
        return str(value.text)
    digits, _, exponent = str(value).upper().partition("E")
    if Decimal(repr(float(value))) == value:
        return str(value)
    # A double would round it. With a zero-padded exponent, Java reads a BigDecimal even where no type is declared.
    return f"{digits}e{'-' if exponent.startswith('-') else ''}00{exponent[1:]}"
