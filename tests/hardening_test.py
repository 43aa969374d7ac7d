"""Tests by the program file which protections a release build has: `hardening_test.py PROGRAM`."""
import subprocess
import sys
import unittest


class Hardening(unittest.TestCase):
    def read(self, *flags):
        return subprocess.run(["readelf", "--wide", *flags, PROGRAM], check=True, text=True,
                              capture_output=True).stdout

    def test_it_is_loaded_at_a_random_address(self):
        self.assertRegex(self.read("--file-header"), r"Type: +DYN")

    def test_its_tables_of_functions_can_t_be_overwritten(self):
        self.assertIn("GNU_RELRO", self.read("--program-headers"))
        self.assertRegex(self.read("--dynamic"), r"BIND_NOW|FLAGS_1.*\bNOW\b")

    def test_its_stack_can_t_be_run(self):
        self.assertRegex(self.read("--program-headers"), r"GNU_STACK .* RW ")

    def test_it_checks_stacks_and_sizes(self):
        symbols = self.read("--syms")
        self.assertIn("__stack_chk_fail", symbols)
        self.assertRegex(symbols, r"__(memcpy|read|snprintf)_chk")
        self.assertIn("__glibcxx_assert_fail", symbols)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop()
    unittest.main()
