//! Gives the pages that the server generates the book's sidebar, theme and scripts.

use super::Site;
use super::http::{HTML, Response};
use std::fs;

/// Returns the book's front page with its title and main content replaced. Neither argument is
/// escaped.
pub fn render_in_book(site: &Site, title: &str, content: &str) -> Response {
    let _guard = site.out_lock.read();
    let Ok(mut html) = fs::read_to_string(site.out.join("index.html")) else {
        return Response::text(404, "the book is not built");
    };
    let (Some(start), Some(end)) = (html.find("<main>"), html.find("</main>")) else {
        return Response::text(404, "the book's pages have no <main>");
    };

    html = format!(
        "{}<main><h1>{title}</h1>{content}{}",
        &html[..start],
        &html[end..]
    );
    if let (Some(start), Some(end)) = (html.find("<title>"), html.find("</title>")) {
        html = format!("{}<title>{title}{}", &html[..start], &html[end..]);
    }
    Response::new(200, HTML, html)
}
