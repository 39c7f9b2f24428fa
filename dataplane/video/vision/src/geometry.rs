//! Places in a picture, in percent of its width and height.

use resources::video_stream::{Line, Point, Zone};

/// A point, measured from the upper left corner.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Position {
    pub(crate) x: f64,
    pub(crate) y: f64,
}

impl From<&Point> for Position {
    fn from(point: &Point) -> Position {
        Position { x: f64::from(point.x_percent), y: f64::from(point.y_percent) }
    }
}

/// The rectangle around an object, in percent of the picture's width and height.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BoundingBox {
    pub left: f64,
    pub top: f64,
    pub width: f64,
    pub height: f64,
}

impl BoundingBox {
    /// The whole picture.
    pub const PICTURE: BoundingBox =
        BoundingBox { left: 0.0, top: 0.0, width: 100.0, height: 100.0 };

    #[must_use]
    pub fn from_edges(left: f64, top: f64, right: f64, bottom: f64) -> BoundingBox {
        BoundingBox { left, top, width: right - left, height: bottom - top }
    }

    #[must_use]
    pub fn right(&self) -> f64 {
        self.left + self.width
    }

    #[must_use]
    pub fn bottom(&self) -> f64 {
        self.top + self.height
    }

    pub(crate) fn centre(&self) -> Position {
        Position { x: self.left + self.width / 2.0, y: self.top + self.height / 2.0 }
    }

    /// Where the object stands: the middle of the lower edge. It is always within the picture, so that a zone at the edge
    /// of the picture contains objects that are cut off there.
    pub(crate) fn foot(&self) -> Position {
        let inside = |value: f64| value.clamp(0.01, 99.99);
        Position { x: inside(self.centre().x), y: inside(self.bottom()) }
    }

    pub(crate) fn area(&self) -> f64 {
        self.width * self.height
    }

    /// The area in percent of the picture.
    pub(crate) fn area_percent(&self) -> f64 {
        self.area() / 100.0
    }

    /// True if a part of the object can be outside the picture.
    pub(crate) fn touches_edge(&self) -> bool {
        self.left.min(self.top) < 1.0 || 99.0 < self.right().max(self.bottom())
    }

    pub(crate) fn common_area(&self, other: &BoundingBox) -> f64 {
        let width = self.right().min(other.right()) - self.left.max(other.left);
        let height = self.bottom().min(other.bottom()) - self.top.max(other.top);
        width.max(0.0) * height.max(0.0)
    }

    /// The common area as a part of the area that the two cover together, from 0 to 1.
    #[must_use]
    pub fn overlap(&self, other: &BoundingBox) -> f64 {
        let common = self.common_area(other);
        let total = self.area() + other.area() - common;
        if 0.0 < total { common / total } else { 0.0 }
    }

    /// The smallest box around both.
    pub(crate) fn around(&self, other: &BoundingBox) -> BoundingBox {
        BoundingBox::from_edges(
            self.left.min(other.left),
            self.top.min(other.top),
            self.right().max(other.right()),
            self.bottom().max(other.bottom()),
        )
    }

    /// The part within the picture, if there is any.
    pub(crate) fn within_picture(&self) -> Option<BoundingBox> {
        let inside = |value: f64| value.clamp(0.0, 100.0);
        let [left, top] = [inside(self.left), inside(self.top)];
        let [right, bottom] = [inside(self.right()), inside(self.bottom())];
        // A comparison with a value that is no number is false.
        (left < right && top < bottom).then(|| BoundingBox::from_edges(left, top, right, bottom))
    }
}

/// The area of a zone.
#[derive(Clone, Debug)]
pub(crate) struct Polygon {
    corners: Vec<Position>,
}

impl From<&Zone> for Polygon {
    fn from(zone: &Zone) -> Polygon {
        Polygon { corners: zone.polygon.iter().map(Position::from).collect() }
    }
}

impl Polygon {
    fn edges(&self) -> impl Iterator<Item = Segment> {
        let next = self.corners.iter().cycle().skip(1);
        self.corners.iter().zip(next).map(|(start, end)| Segment { start: *start, end: *end })
    }

    /// Counts the edges to the right of the point: it is inside if their number is odd.
    pub(crate) fn contains(&self, point: Position) -> bool {
        let is_right = |edge: &Segment| {
            let (start, end) = (edge.start, edge.end);
            (start.y <= point.y) != (end.y <= point.y)
                && point.x < start.x + (point.y - start.y) / (end.y - start.y) * (end.x - start.x)
        };
        self.edges().filter(is_right).count() % 2 == 1
    }

    /// The distance of a point from the border.
    pub(crate) fn distance(&self, point: Position) -> f64 {
        self.edges().map(|edge| edge.distance(point)).fold(f64::INFINITY, f64::min)
    }
}

/// A line between two points.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Segment {
    start: Position,
    end: Position,
}

impl From<&Line> for Segment {
    fn from(line: &Line) -> Segment {
        Segment { start: Position::from(&line.start), end: Position::from(&line.end) }
    }
}

impl Segment {
    fn length(&self) -> f64 {
        (self.end.x - self.start.x).hypot(self.end.y - self.start.y)
    }

    /// The distance of a point from the line without its ends: above 0 on the right as seen from the start, below 0 on the
    /// left.
    pub(crate) fn distance_to_right(&self, point: Position) -> f64 {
        let (dx, dy) = (self.end.x - self.start.x, self.end.y - self.start.y);
        (dx * (point.y - self.start.y) - dy * (point.x - self.start.x)) / self.length()
    }

    fn distance(&self, point: Position) -> f64 {
        let (dx, dy) = (self.end.x - self.start.x, self.end.y - self.start.y);
        let along = (point.x - self.start.x) * dx + (point.y - self.start.y) * dy;
        let part = (along / self.length().powi(2)).clamp(0.0, 1.0);
        (self.start.x + part * dx - point.x).hypot(self.start.y + part * dy - point.y)
    }

    /// True if a path from one side to the other passes between the ends.
    pub(crate) fn is_crossed(&self, from: Position, to: Position) -> bool {
        let path = Segment { start: from, end: to };
        path.distance_to_right(self.start) * path.distance_to_right(self.end) <= 0.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn position(x: f64, y: f64) -> Position {
        Position { x, y }
    }

    #[test]
    fn a_polygon_can_have_a_notch() {
        let corners = [(0.0, 0.0), (100.0, 0.0), (100.0, 100.0), (50.0, 20.0), (0.0, 100.0)];
        let corners = corners.map(|(x, y)| position(x, y)).to_vec();
        let polygon = Polygon { corners };
        assert!(polygon.contains(position(10.0, 50.0)) && polygon.contains(position(90.0, 50.0)));
        assert!(!polygon.contains(position(50.0, 50.0)));
        assert!((polygon.distance(position(50.0, 10.0)) - 10.0).abs() < 0.5);
    }

    #[test]
    fn a_line_has_a_right_side_and_ends() {
        let line = Segment { start: position(50.0, 90.0), end: position(50.0, 10.0) };
        assert_eq!(line.distance_to_right(position(60.0, 50.0)), 10.0);
        assert_eq!(line.distance_to_right(position(45.0, 0.0)), -5.0);
        assert!(line.is_crossed(position(40.0, 50.0), position(60.0, 60.0)));
        assert!(!line.is_crossed(position(40.0, 5.0), position(60.0, 5.0)));
    }

    #[test]
    fn boxes_are_cut_at_the_edges_of_the_picture() {
        let outside = BoundingBox::from_edges(-10.0, 95.0, 10.0, 120.0);
        let inside = outside.within_picture().unwrap();
        assert_eq!(inside, BoundingBox::from_edges(0.0, 95.0, 10.0, 100.0));
        assert_eq!(inside.overlap(&outside), 0.1);
        assert_eq!(BoundingBox::from_edges(-10.0, 0.0, 0.0, 9.0).within_picture(), None);
        assert_eq!(BoundingBox::from_edges(f64::NAN, 0.0, 1.0, 9.0).within_picture(), None);
    }
}
