//! Tells objects from other changes. An object has an outline in the picture that the background does not have.
//!
//! Light only makes existing edges stronger or weaker. Where an object has left, the outline is in the background.

use super::background::Background;
use super::plane::{Plane, dot, length};
use super::planes::Planes;
use super::regions::Region;

/// Light changes the strength of an edge at most this many times as much as the brightness.
const EDGE_CHANGE_MAX: f32 = 4.0;
/// The least sharpness of an object and of a distinct one, as parts of the least contrast.
const SHARPNESS_MIN: f32 = 0.3;
const SHARPNESS_PER_NOISE: f32 = 0.075;
const DISTINCT_SHARPNESS: f32 = 0.5;
/// The pixels of a distinct object for each pixel of its box's perimeter. Twigs are thinner. A region that is only brighter
/// than the background needs more, because rain and snow are bright.
const THICKNESS_MIN: f32 = 1.6;
const BRIGHT_THICKNESS_MIN: f32 = 3.0;
/// The part of its box that a distinct object fills.
const FILL_MIN: f32 = 0.3;
/// The least part of the outline that is in the picture: for an object that stands still, and for a distinct one.
const STILL_IN_PICTURE: f32 = 0.45;
const DISTINCT_IN_PICTURE: f32 = 0.6;
/// From this part of the picture on, the texture within a region decides. The outline can be blurred or outside the picture.
const LARGE: f32 = 0.12;
/// The least gradient that is texture, and the mean cosine between the gradients of a texture that is still visible.
const TEXTURE_MIN: f32 = 2.0;
const VISIBLE_COSINE: f32 = 0.5;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// Light, or the place that an object has left.
    Background,
    /// An object, or rain, or leaves.
    Faint,
    /// A solid object with a clear outline.
    Distinct,
}

pub(super) fn classify(
    region: &Region,
    picture: &Planes,
    background: &Background,
    contrast_min: f32,
) -> Change {
    let Outline { sharpness, in_picture } = Outline::of(region, picture, &background.mean);
    let picture = &picture.brightness;
    let is_sharp =
        (SHARPNESS_MIN + SHARPNESS_PER_NOISE * background.noise) * contrast_min <= sharpness;
    let is_object = if LARGE * picture.values.len() as f32 <= region.pixels.len() as f32 {
        hides_texture(region, picture, background).unwrap_or(is_sharp)
    } else {
        is_sharp
            && (STILL_IN_PICTURE <= in_picture
                || !background.is_still(region, picture, contrast_min))
    };
    let noise = background.noise_of(region);
    let is_distinct = DISTINCT_SHARPNESS * contrast_min + noise <= sharpness
        && DISTINCT_IN_PICTURE <= in_picture
        && is_solid(region, picture, &background.mean.brightness, noise);
    match (is_object, is_distinct) {
        (false, _) => Change::Background,
        (true, false) => Change::Faint,
        (true, true) => Change::Distinct,
    }
}

/// In other light, the texture of the background stays visible. `None` if the background has no texture.
fn hides_texture(region: &Region, picture: &Plane, background: &Background) -> Option<bool> {
    let (mut cosines, mut weights, mut count) = (0.0, 0.0, 0);
    for at in &region.pixels {
        let (x, y) = (at % picture.width, at / picture.width);
        let (now, before) = (picture.gradient(x, y), background.mean.brightness.gradient(x, y));
        if TEXTURE_MIN + background.noise <= length(before) {
            // Strong edges weigh more, because weak ones can be the border of an earlier shadow.
            cosines += dot(now, before) * length(before) / length(now).max(f32::EPSILON);
            weights += dot(before, before);
            count += 1;
        }
    }
    (region.pixels.len() <= 25 * count).then_some(cosines < VISIBLE_COSINE * weights)
}

/// True if nearly all of a region is brighter than the background.
pub(super) fn is_bright(region: &Region, picture: &Plane, background: &Plane) -> bool {
    let darker = region.pixels.iter().filter(|at| picture.values[**at] < background.values[**at]);
    10 * darker.count() < region.pixels.len()
}

fn is_solid(region: &Region, picture: &Plane, background: &Plane, noise: f32) -> bool {
    let thickness =
        if is_bright(region, picture, background) { BRIGHT_THICKNESS_MIN } else { THICKNESS_MIN };
    // Leaves in the wind are noisy, and move in bunches.
    let thickness = thickness.max(noise / 2.0);
    let (width, height) = (region.columns.len() as f32, region.rows.len() as f32);
    (thickness * 2.0 * (width + height)).max(FILL_MIN * width * height)
        <= region.pixels.len() as f32
}

struct Outline {
    /// The mean strength of the edges that the background does not have, in levels for each pixel. Only the stronger half
    /// counts, because the shadow of an object is soft.
    sharpness: f32,
    /// The part of the outline's contrast that is in the picture and not in the background, from 0 to 1.
    in_picture: f32,
}

impl Outline {
    fn of(region: &Region, picture: &Planes, background: &Planes) -> Outline {
        let Plane { width, height, .. } = picture.brightness;
        let (mut new, mut in_picture, mut total) = (Vec::new(), 0.0, f32::EPSILON);
        for at in region.outline(width, height) {
            let (x, y) = (at % width, at / width);
            let [now, before] = most_changed_gradient(picture, background, x, y);
            let without = |gain: f32| [now[0] - gain * before[0], now[1] - gain * before[1]];
            let gain = dot(now, before) / dot(before, before).max(f32::EPSILON);
            let brightness =
                (picture.brightness.get(x, y) + 1.0) / (background.brightness.get(x, y) + 1.0);
            let by_light = (EDGE_CHANGE_MAX * (brightness - 1.0).abs()).min(1.0);
            new.push(length(without(gain.clamp(1.0 - by_light, 1.0 + by_light))));
            let change = without(1.0);
            let contrast = length(change);
            in_picture += (dot(now, change) / contrast.max(f32::EPSILON)).clamp(0.0, contrast);
            total += contrast;
        }
        new.sort_by(f32::total_cmp);
        let strong = &new[new.len() / 2..];
        let sharpness = strong.iter().sum::<f32>() / strong.len().max(1) as f32;
        Outline { sharpness, in_picture: in_picture / total }
    }
}

/// The gradients of the picture and of the background, in the plane in which they differ most.
fn most_changed_gradient(
    picture: &Planes,
    background: &Planes,
    x: usize,
    y: usize,
) -> [[f32; 2]; 2] {
    let pairs = (0..3).map(|plane| [picture, background].map(|it| it.all()[plane].gradient(x, y)));
    let change = |[now, before]: &[[f32; 2]; 2]| length([now[0] - before[0], now[1] - before[1]]);
    pairs.max_by(|a, b| change(a).total_cmp(&change(b))).unwrap_or_default()
}
