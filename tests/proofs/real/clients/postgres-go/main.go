// pgx and lib/pq against the server on the port given. Ann has 100 in the first table, Ben has 100 in the second one.
package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/lib/pq"
)

// A transaction of either library.
type transaction interface {
	exec(statement string, values ...any) error
	number(query string, values ...any) (int64, error)
	end(commit bool) error
}

type begin func() transaction

type ofPgx struct{ tx pgx.Tx }

func (t ofPgx) exec(statement string, values ...any) error {
	_, err := t.tx.Exec(context.Background(), statement, values...)
	return err
}

func (t ofPgx) number(query string, values ...any) (number int64, err error) {
	err = t.tx.QueryRow(context.Background(), query, values...).Scan(&number)
	return number, err
}

func (t ofPgx) end(commit bool) error {
	if commit {
		return t.tx.Commit(context.Background())
	}
	return t.tx.Rollback(context.Background())
}

type ofPq struct{ tx *sql.Tx }

func (t ofPq) exec(statement string, values ...any) error {
	_, err := t.tx.Exec(statement, values...)
	return err
}

func (t ofPq) number(query string, values ...any) (number int64, err error) {
	err = t.tx.QueryRow(query, values...).Scan(&number)
	return number, err
}

func (t ofPq) end(commit bool) error {
	if commit {
		return t.tx.Commit()
	}
	return t.tx.Rollback()
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func code(err error) string {
	var fromPgx *pgconn.PgError
	var fromPq *pq.Error
	switch {
	case errors.As(err, &fromPgx):
		return fromPgx.Code
	case errors.As(err, &fromPq):
		return string(fromPq.Code)
	}
	return fmt.Sprint(err)
}

func move(t transaction, anns, bens string, amount int64) error {
	if err := t.exec("update "+anns+" set balance = balance - $1 where id = $2", amount, "ann"); err != nil {
		return err
	}
	return t.exec("update "+bens+" set balance = balance + $1 where id = $2", amount, "ben")
}

func expect(t transaction, query string, expected int64, values ...any) {
	number, err := t.number(query, values...)
	must(err)
	if number != expected {
		must(fmt.Errorf("%s %v: %d, and not %d", query, values, number, expected))
	}
}

func check(begin begin, anns, bens string) {
	balances := func(ann, ben int64) {
		t := begin()
		expect(t, "select balance from "+anns+" where id = $1", ann, "ann")
		expect(t, "select balance from "+bens+" where id = $1", ben, "ben")
		must(t.end(true))
	}
	for _, commit := range []bool{true, false} {
		t := begin()
		must(move(t, anns, bens, 10))
		must(t.end(commit))
		balances(90, 110)
	}
	// More than Ann has. The transaction has failed, and takes no further statement.
	t := begin()
	for _, expected := range []string{"23514", "25P02"} {
		if found := code(move(t, anns, bens, 1000)); found != expected {
			must(fmt.Errorf("moving too much: %s, and not %s", found, expected))
		}
	}
	must(t.end(false))
	balances(90, 110)
	t = begin()
	total := int64(90)
	if anns == bens {
		total = 200
	}
	expect(t, "select sum(balance)::bigint from "+anns, total)
	must(t.end(true))
}

func main() {
	library, port, anns, bens := os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	url := "postgres://postgres@127.0.0.1:" + port + "/bank"
	if library == "pgx" {
		connection, err := pgx.Connect(context.Background(), url)
		must(err)
		check(func() transaction {
			tx, err := connection.Begin(context.Background())
			must(err)
			return ofPgx{tx}
		}, anns, bens)
	} else {
		// Its default refuses a server without TLS.
		database, err := sql.Open("postgres", url+"?sslmode=disable")
		must(err)
		check(func() transaction {
			tx, err := database.Begin()
			must(err)
			return ofPq{tx}
		}, anns, bens)
	}
	fmt.Println(library)
}
