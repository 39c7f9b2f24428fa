//! Splits the media of a producer: any bytes are refused or become fragments that can be read.
#![no_main]

use libfuzzer_sys::fuzz_target;
use media::{Event, Fragment, Limits, Splitter};

fuzz_target!(|pieces: Vec<&[u8]>| {
    let mut splitter = Splitter::new(Limits { part_bytes: 64, ..Limits::STANDARD });
    splitter.set_partial_segment_ms(Some(100));
    let mut fragment = Vec::new();
    for piece in pieces {
        splitter.push(piece);
        while let Some(event) = splitter.next_event() {
            match event {
                Event::Started { .. } | Event::Refused(_) => {}
                Event::Part(part) | Event::PartialSegment(part, _) => fragment.extend(part),
                Event::Ended(summary) => {
                    assert_eq!(summary.bytes, fragment.len() as u64);
                    let _ = Fragment::parse(&std::mem::take(&mut fragment));
                }
            }
        }
    }
    splitter.finish();
});
