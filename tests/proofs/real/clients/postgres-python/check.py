"""psycopg 3 against the server on the port given. Ann has 100 in the first table, Ben has 100 in the second one."""

import sys

import psycopg
from psycopg import errors

port, anns, bens = sys.argv[1:]


def move(cursor, amount):
    cursor.execute(f"update {anns} set balance = balance - %s where id = %s", (amount, "ann"))
    assert cursor.rowcount == 1
    cursor.execute(f"update {bens} set balance = balance + %s where id = %s", (amount, "ben"))
    assert cursor.rowcount == 1


def balances(connection):
    found = []
    for table, account in ((anns, "ann"), (bens, "ben")):
        row = connection.execute(f"select balance from {table} where id = %s", (account,)).fetchone()
        found.append(row[0])
    connection.commit()
    return found


with psycopg.connect(host="127.0.0.1", port=port, user="postgres", dbname="bank") as connection:
    with connection.transaction(), connection.cursor() as cursor:
        move(cursor, 10)
    assert balances(connection) == [90, 110], balances(connection)

    with connection.transaction(force_rollback=True), connection.cursor() as cursor:
        move(cursor, 10)
    assert balances(connection) == [90, 110], balances(connection)

    # More than Ann has. The transaction has failed, and takes no further statement.
    cursor = connection.cursor()
    for expected in (errors.CheckViolation, errors.InFailedSqlTransaction):
        try:
            move(cursor, 1000)
            raise AssertionError("too much was moved")
        except expected:
            pass
    connection.rollback()
    assert balances(connection) == [90, 110], balances(connection)

    # From the sixth use on it has prepared the statements.
    for _ in range(10):
        with connection.transaction():
            move(connection.cursor(), 1)
    assert balances(connection) == [80, 120], balances(connection)

    total = connection.execute(f"select sum(balance)::bigint from {anns}").fetchone()[0]
    assert total == (200 if anns == bens else 80), total
print(f"psycopg {psycopg.__version__}")
