package sqlitelog

import (
	"context"
	"database/sql"
	"sync"
)

// pool holds the connections to one file, other than its writer. Most of its queries read a few rows, which takes less
// time than compiling them or watching their context. It therefore prepares each query once, and does not interrupt it.
// A query that may take long, or whose text varies, must use DB.
type pool struct {
	*sql.DB
	statements sync.Map // *sql.Stmt by query; closing DB closes them
}

// prepared returns the statement for a query, or nil if that fails. Running the query on DB then returns the cause.
func (p *pool) prepared(ctx context.Context, query string) *sql.Stmt {
	if ctx.Err() != nil {
		return nil
	}
	if known, isKnown := p.statements.Load(query); isKnown {
		return known.(*sql.Stmt)
	}
	statement, err := p.PrepareContext(ctx, query)
	if err != nil {
		return nil
	}
	p.statements.Store(query, statement)
	return statement
}

// QueryContext replaces the method of DB.
func (p *pool) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if statement := p.prepared(ctx, query); statement != nil {
		return statement.QueryContext(context.WithoutCancel(ctx), args...)
	}
	return p.DB.QueryContext(ctx, query, args...)
}

// QueryRowContext replaces the method of DB.
func (p *pool) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	if statement := p.prepared(ctx, query); statement != nil {
		return statement.QueryRowContext(context.WithoutCancel(ctx), args...)
	}
	return p.DB.QueryRowContext(ctx, query, args...)
}
