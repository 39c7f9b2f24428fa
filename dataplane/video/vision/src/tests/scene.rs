//! Draws scenes: shapes that move over a textured background, with noise, compression artefacts and changing light.

use std::ops::RangeBounds;

use pictures::Picture;

use crate::BoundingBox;

const WIDTH: usize = 640;
const HEIGHT: usize = 360;
/// The side of the blocks that compression changes.
const BLOCK: usize = 16;

/// An object on a path.
pub(super) struct Shape {
    size: [f64; 2],
    is_disc: bool,
    /// The brightness, or the difference from the background.
    paint: Paint,
    /// Times in milliseconds with the centre in pixels.
    path: Vec<(i64, f64, f64)>,
}

enum Paint {
    Level(f64),
    Shadow(f64),
    /// Leaves the brightness as it is.
    Red,
}

impl Shape {
    pub(super) fn rectangle(size: [f64; 2], level: f64, path: &[(i64, f64, f64)]) -> Shape {
        Shape { size, is_disc: false, paint: Paint::Level(level), path: path.to_vec() }
    }

    pub(super) fn disc(diameter: f64, level: f64, path: &[(i64, f64, f64)]) -> Shape {
        Shape { is_disc: true, ..Shape::rectangle([diameter; 2], level, path) }
    }

    pub(super) fn shadow(size: [f64; 2], change: f64, path: &[(i64, f64, f64)]) -> Shape {
        Shape { paint: Paint::Shadow(change), ..Shape::rectangle(size, 0.0, path) }
    }

    pub(super) fn red(size: [f64; 2], path: &[(i64, f64, f64)]) -> Shape {
        Shape { paint: Paint::Red, ..Shape::rectangle(size, 0.0, path) }
    }

    fn centre(&self, time_ms: i64) -> Option<(f64, f64)> {
        let leg = self.path.windows(2).find(|leg| (leg[0].0..leg[1].0).contains(&time_ms))?;
        let [(from_ms, x, y), (to_ms, next_x, next_y)] = [leg[0], leg[1]];
        let part = (time_ms - from_ms) as f64 / (to_ms - from_ms) as f64;
        Some((x + part * (next_x - x), y + part * (next_y - y)))
    }

    /// The edges in pixels: left, top, right, bottom.
    fn edges(&self, time_ms: i64) -> Option<[f64; 4]> {
        let (x, y) = self.centre(time_ms)?;
        let [width, height] = self.size.map(|side| side / 2.0);
        Some([x - width, y - height, x + width, y + height])
    }
}

pub(super) struct Scene {
    pub(super) length_ms: i64,
    shapes: Vec<Shape>,
    background: Vec<f64>,
    /// The part of the light that clouds take, up to which it changes within 16 seconds.
    pub(super) clouds: f64,
    /// When a lamp is switched on. It lights the left side more.
    pub(super) lamp_ms: Option<i64>,
    /// The part of the light that the shadow of a cloud takes, while its soft border crosses the picture.
    pub(super) shadow: f64,
    /// The streaks of rain in each picture, from the third second on.
    pub(super) streaks: usize,
    /// How far the camera shakes, in pixels.
    pub(super) shake: f64,
    /// The largest error of the colours, from the third second on. It is the same for 4 × 4 pixels.
    pub(super) colour_noise: f64,
}

impl Scene {
    pub(super) fn new(shapes: Vec<Shape>, length_ms: i64) -> Scene {
        let mut random = Random(7);
        let stones: Vec<f64> = (0..WIDTH / 8 * HEIGHT / 8).map(|_| random.next(15.0)).collect();
        let level = |at: usize| {
            let (x, y) = (at % WIDTH, at / WIDTH);
            let waves =
                15.0 * (x as f64 / 17.0).sin() + 12.0 * (y as f64 / 11.0 + x as f64 / 29.0).sin();
            115.0 + waves + stones[y / 8 * (WIDTH / 8) + x / 8]
        };
        let background = (0..WIDTH * HEIGHT).map(level).collect();
        Scene {
            length_ms,
            shapes,
            background,
            clouds: 0.0,
            lamp_ms: None,
            shadow: 0.0,
            streaks: 0,
            shake: 0.0,
            colour_noise: 0.0,
        }
    }

    /// The objects whose visible part is in this range, with their numbers.
    pub(super) fn objects(
        &self,
        time_ms: i64,
        visible: impl RangeBounds<f64>,
    ) -> Vec<(usize, BoundingBox)> {
        let bounds = |shape: &Shape| {
            let [left, top, right, bottom] = shape.edges(time_ms)?;
            let (x, y) = (100.0 / WIDTH as f64, 100.0 / HEIGHT as f64);
            let whole = BoundingBox::from_edges(left * x, top * y, right * x, bottom * y);
            whole.within_picture().filter(|part| visible.contains(&(part.area() / whole.area())))
        };
        let shapes = self.shapes.iter().enumerate();
        shapes.filter_map(|(at, shape)| Some((at, bounds(shape)?))).collect()
    }

    fn draw_rain(&self, levels: &mut [f64], time_ms: i64, random: &mut Random) {
        for _ in (0..self.streaks).filter(|_| 3_000 <= time_ms) {
            let start = random.next(levels.len() as f64).abs() as usize;
            let rows = levels[start..].chunks_mut(WIDTH + 1).take(40);
            rows.flat_map(|row| row.iter_mut().take(4)).for_each(|level| *level += 70.0);
        }
    }

    /// The planes U and V.
    fn noisy_greys(&self, time_ms: i64) -> [Vec<u8>; 2] {
        let noise = if 3_000 <= time_ms { self.colour_noise } else { 0.0 };
        let mut random = Random((time_ms as u64).pow(2));
        let mut two_rows = |_| {
            let row = (0..WIDTH / 4).flat_map(|_| [(128.0 + random.next(noise)) as u8; 2]);
            row.collect::<Vec<u8>>().repeat(2)
        };
        [(); 2].map(|()| (0..HEIGHT / 4).flat_map(&mut two_rows).collect())
    }

    pub(super) fn picture(&self, time_ms: i64) -> Picture {
        let mut levels = self.background.clone();
        let [u, mut v] = self.noisy_greys(time_ms);
        for shape in &self.shapes {
            let Some([left, top, right, bottom]) = shape.edges(time_ms) else { continue };
            let (x, y) = (f64::midpoint(left, right), f64::midpoint(top, bottom));
            let side = |value: f64, end: usize| value.clamp(0.0, end as f64) as usize;
            for row in side(top, HEIGHT)..side(bottom, HEIGHT) {
                for column in side(left, WIDTH)..side(right, WIDTH) {
                    let distance = (column as f64 - x).hypot(row as f64 - y);
                    if shape.is_disc && shape.size[0] / 2.0 < distance {
                        continue;
                    }
                    let level = &mut levels[row * WIDTH + column];
                    *level = match shape.paint {
                        Paint::Level(paint) => paint + ((row / 10 + column / 14) % 3) as f64 * 6.0,
                        Paint::Shadow(change) => *level + change,
                        Paint::Red => {
                            v[row / 2 * (WIDTH / 2) + column / 2] = 170;
                            *level
                        }
                    };
                }
            }
        }
        let mut random = Random(time_ms as u64 + 1);
        let blocks: Vec<f64> =
            (0..WIDTH / BLOCK * HEIGHT.div_ceil(BLOCK)).map(|_| random.next(2.0)).collect();
        let light = 1.0 - self.clouds * (0.5 + 0.5 * (time_ms as f64 / 5_000.0).sin());
        let is_lit = self.lamp_ms.is_some_and(|lamp_ms| lamp_ms <= time_ms);
        let mut weather = Random((time_ms as u64).pow(3));
        self.draw_rain(&mut levels, time_ms, &mut weather);
        let [right, down] = [(); 2].map(|()| weather.next(self.shake) as isize);
        let border = time_ms as f64 / 10.0 - 400.0;
        let shade = |x| 1.0 - self.shadow / (1.0 + ((x as f64 - border) / 40.0).exp());
        let shades: Vec<f64> = (0..WIDTH).map(shade).collect();
        let pixel = |at: usize| {
            let (x, y) = (at % WIDTH, at / WIDTH);
            let row = y.saturating_add_signed(down).min(HEIGHT - 1);
            let column = x.saturating_add_signed(right).min(WIDTH - 1);
            let level = levels[row * WIDTH + column] * shades[x];
            let lamp = if is_lit { 45.0 - 30.0 * x as f64 / WIDTH as f64 } else { 0.0 };
            let noise = random.next(8.0) + blocks[y / BLOCK * (WIDTH / BLOCK) + x / BLOCK];
            (level * light + lamp + noise).clamp(16.0, 235.0) as u8
        };
        let y = (0..levels.len()).map(pixel).collect();
        Picture { width: WIDTH, height: HEIGHT, y, u, v, colours: Default::default() }
    }
}

/// Numbers that look random and are the same in each run.
struct Random(u64);

impl Random {
    /// From `-limit` to `limit`.
    fn next(&mut self, limit: f64) -> f64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((self.0 >> 40) as f64 / (1_u64 << 23) as f64 - 1.0) * limit
    }
}
