//! Runs a motion detector with default settings, for `dataplane/bench/motion/score.py`.
//!
//! Reads two pictures a second as YUV4MPEG2 with 4:2:0. Writes a line of JSON for each: the box of each track that is seen.

use std::error::Error;
use std::io::{self, BufRead, Read, Write};

use pictures::{Colours, Picture};
use vision::{Detection, Method, TrackedObject};

fn main() -> Result<(), Box<dyn Error>> {
    let (mut input, mut header) = (io::stdin().lock(), String::new());
    input.read_line(&mut header)?;
    let side = |letter| header.split(' ').find_map(|it| it.strip_prefix(letter)?.parse().ok());
    let (width, height): (usize, usize) = side('W').zip(side('H')).ok_or("this is no YUV4MPEG2")?;
    let (y, u) = (vec![0; width * height], vec![0; width.div_ceil(2) * height.div_ceil(2)]);
    let mut picture = Picture { width, height, y, v: u.clone(), u, colours: Colours::default() };
    let mut detection = Detection::new(&serde_json::from_str(r#"{"name": "m", "motion": {}}"#)?)?;
    let mut time_ms = 0;
    while 0 < input.skip_until(b'\n')? {
        for plane in [&mut picture.y, &mut picture.u, &mut picture.v] {
            input.read_exact(plane)?;
        }
        let Method::Motion(motion) = &mut detection.method else { unreachable!() };
        let objects = motion.find(time_ms, &picture);
        detection.follow(time_ms, objects);
        let seen = detection.objects().iter().filter(|object| object.missed_ms == 0);
        let boxes = seen.map(|TrackedObject { id, bounds, .. }| {
            (id.to_string(), [bounds.left, bounds.top, bounds.right(), bounds.bottom()])
        });
        writeln!(io::stdout(), "{}", boxes.collect::<serde_json::Value>())?;
        time_ms += 500;
    }
    Ok(())
}
