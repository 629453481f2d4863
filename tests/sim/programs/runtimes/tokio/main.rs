// A unique-ids node on tokio. It blocks one worker on standard input, so it needs several CPUs.
use std::hash::{BuildHasher, Hasher};

fn field<'a>(line: &'a str, name: &str) -> &'a str {
    let rest = line.split(&format!("\"{name}\":")).nth(1).unwrap();
    rest.split(|c: char| !c.is_alphanumeric()).find(|word| !word.is_empty()).unwrap()
}

async fn answer(line: String) {
    tokio::time::sleep(std::time::Duration::from_millis(1)).await;
    let id = std::collections::hash_map::RandomState::new().build_hasher().finish();
    let [source, node, kind, number] = ["src", "dest", "type", "msg_id"].map(|name| field(&line, name));
    println!(r#"{{"src":"{node}","dest":"{source}","body":{{"type":"{kind}_ok","in_reply_to":{number},"id":"{id}"}}}}"#);
}

fn main() {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_time().build().unwrap();
    let handle = runtime.handle().clone();
    let reader = runtime.spawn(async move {
        for line in std::io::stdin().lines() {
            // A task that a blocked worker spawns would wait in that worker's own slot.
            let handle = handle.clone();
            std::thread::spawn(move || drop(handle.spawn(answer(line.unwrap()))));
        }
    });
    runtime.block_on(reader).unwrap();
}
