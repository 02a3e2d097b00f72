"""Encrypts nss.p12 again with 32,768 rounds instead of the 600,000 that pk12util insists on.

The tests are about its encoding, of which every tag and length stays. Needs the package cryptography.
"""
import hashlib
import hmac
import re

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

PASSWORD = "secret"
BEFORE, AFTER = 600_000, 32_768  # Both take three bytes.
data = bytearray(open("nss.p12", "rb").read())


def content(at):
    """Where the content of the primitive value at this place begins and ends."""
    size = data[at + 1] & 0x7F if data[at + 1] > 0x80 else 0
    begin = at + 2 + size
    return begin, begin + (int.from_bytes(data[at + 2 : begin], "big") if size else data[at + 1])


def encrypted(at):
    """The places of the bytes of an octet string, which may come in pieces."""
    if data[at + 1] != 0x80:
        return list(range(*content(at)))
    places, at = [], at + 2
    while data[at] != 0:
        begin, at = content(at)
        places += range(begin, at)
    return places


salt_and_rounds = rb"\x04\x10(.{16})\x02\x03(\x09\x27\xc0)"
aes = rb"\x02\x01(.).*?\x60\x86\x48\x01\x65\x03\x04\x01.\x04\x10(.{16})"
for bag in re.finditer(salt_and_rounds + aes, bytes(data), re.DOTALL):
    old, new = (
        Cipher(algorithms.AES(hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), bag[1], n, bag[3][0])), modes.CBC(bag[4]))
        for n in (BEFORE, AFTER)
    )
    places = encrypted(bag.end())
    for place, byte in zip(places, new.encryptor().update(old.decryptor().update(bytes(data[p] for p in places)))):
        data[place] = byte
    data[slice(*bag.span(2))] = AFTER.to_bytes(3, "big")

# The checksum, whose key is derived as in RFC 7292, appendix B.
mac = re.search(rb"\x04\x20(.{32})" + salt_and_rounds, bytes(data), re.DOTALL)
key = b"\3" * 64 + mac[2] * 4 + ((PASSWORD + "\0").encode("utf-16-be") * 64)[:64]
for _ in range(AFTER):
    key = hashlib.sha256(key).digest()
data[slice(*mac.span(1))] = hmac.digest(key, bytes(data[p] for p in encrypted(20)), "sha256")
data[slice(*mac.span(3))] = AFTER.to_bytes(3, "big")
open("nss.p12", "wb").write(data)
