import copy
import pickle
import unittest
from dataclasses import dataclass
from decimal import Decimal

from raftoral._json import decode, encode


class JsonTest(unittest.TestCase):
    def test_values_pass_through_unchanged(self) -> None:
        data = '{"a":[9007199254740993,0.10000000000000000001,19.90e0,-0.0,1E+400,true,null],"é":"\\ud800三"}'.encode()
        self.assertEqual(encode(copy.deepcopy(decode(data))), data)
        self.assertEqual(pickle.loads(pickle.dumps(decode(data))), decode(data))

    def test_computed_decimals_keep_their_digits(self) -> None:
        self.assertEqual(encode(decode(b"19.90") * 3), b"59.70")
        for text in ("0.10000000000000000001", "1E+400", "-1.5E-400", "9007199254740993"):
            self.assertEqual(decode(encode(Decimal(text))).as_tuple(), Decimal(text).as_tuple())

    def test_a_dataclass_is_an_object(self) -> None:
        @dataclass
        class Price:
            tiers: object

        self.assertEqual(encode(Price({1: (Decimal("0.50"), 0.25)})), b'{"tiers":{"1":[0.50,0.25]}}')

    def test_values_without_a_json_form_are_rejected(self) -> None:
        for value in (float("nan"), Decimal("Infinity"), {1}, b"", {None: 1}):
            with self.subTest(value), self.assertRaises((TypeError, ValueError)):
                encode(value)
