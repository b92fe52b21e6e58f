//! Writes a row to a temporary table in PostgreSQL, and reads it back.

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let address = "postgres://bank@127.0.0.1:5544/postgres";
    let (db, connection) = tokio_postgres::connect(address, tokio_postgres::NoTls).await?;
    tokio::spawn(connection); // does the network I/O for `db`

    let create = "CREATE TEMP TABLE six_patterns (greeting text)";
    db.execute(create, &[]).await?;
    let insert = "INSERT INTO six_patterns VALUES ($1)";
    db.execute(insert, &[&"hello"]).await?;

    let row = db.query_one("SELECT * FROM six_patterns", &[]).await?;
    println!("{}", row.try_get::<_, &str>("greeting")?);
    Ok(())
}
