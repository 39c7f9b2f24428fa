//! `HOTSPOTS`: the dense regions among the last rows. They are the clusters of DBSCAN.

use std::collections::VecDeque;

use arrow_array::cast::AsArray;
use arrow_array::types::Float64Type;
use arrow_array::{Array, ArrayRef};
use serde_json::json;

use super::{Operator, Output, ValidParts};
use crate::expression::{Expression, arrays};
use crate::rows::{Rows, Scalar, array};
use crate::state::{StatePart, StateResult};
use crate::types::{TEXT_LENGTH_MAX, Type};

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct HotspotSettings {
    /// The numbers of a row that make its point, as doubles.
    pub(crate) point: Vec<Expression>,
    /// The number of rows, the current one included.
    pub(crate) window: usize,
    pub(crate) radius: f64,
    /// A point with this many points within the radius, itself included, is in a hotspot together with them.
    pub(crate) points_min: usize,
}

/// Adds a column with the hotspots as JSON.
pub(crate) struct Hotspots {
    settings: HotspotSettings,
    /// The points of the window. Each has a flag for all points, which is true for its neighbours.
    points: VecDeque<(Vec<f64>, VecDeque<bool>)>,
}

impl Hotspots {
    pub(crate) fn new(settings: &HotspotSettings) -> Hotspots {
        Hotspots { settings: settings.clone(), points: VecDeque::new() }
    }

    fn add(&mut self, point: Vec<f64>) {
        if self.points.len() == self.settings.window {
            self.points.pop_front();
            self.points.iter_mut().for_each(|(_, neighbours)| drop(neighbours.drain(..1)));
        }
        let mut own = VecDeque::new();
        for (other, neighbours) in &mut self.points {
            let squares: f64 =
                point.iter().zip(&*other).map(|(one, other)| (one - other).powi(2)).sum();
            let is_near = squares.sqrt() <= self.settings.radius;
            neighbours.push_back(is_near);
            own.push_back(is_near);
        }
        own.push_back(true);
        self.points.push_back((point, own));
    }

    /// The hotspots in the order of their oldest dense points.
    fn text(&self) -> String {
        let is_dense = |at: usize| {
            self.settings.points_min <= self.points[at].1.iter().filter(|is_near| **is_near).count()
        };
        let (mut is_taken, mut hotspots) = (vec![false; self.points.len()], Vec::new());
        for first in 0..self.points.len() {
            if is_taken[first] || !is_dense(first) {
                continue;
            }
            is_taken[first] = true;
            let (mut members, mut next) = (vec![first], 0);
            while let Some(at) = members.get(next).copied() {
                next += 1;
                if is_dense(at) {
                    let neighbours = self.points[at].1.iter().zip(&mut is_taken).enumerate();
                    members.extend(neighbours.filter_map(|(other, (is_near, is_taken))| {
                        (*is_near && !std::mem::replace(is_taken, true)).then_some(other)
                    }));
                }
            }
            let corner = |choose: fn(f64, f64) -> f64| -> Vec<f64> {
                let numbers = |column| members.iter().map(move |at| self.points[*at].0[column]);
                (0..self.settings.point.len())
                    .filter_map(|column: usize| numbers(column).reduce(choose))
                    .collect()
            };
            let (min, max) = (corner(f64::min), corner(f64::max));
            // A side counts at least as the radius, so that the density of equal points is finite.
            let volume: f64 = min
                .iter()
                .zip(&max)
                .map(|(min, max)| (max - min).max(self.settings.radius))
                .product();
            let [density, min, max] =
                [json!(members.len() as f64 / volume), json!(min), json!(max)];
            hotspots
                .push(format!(r#"{{"density":{density},"minValues":{min},"maxValues":{max}}}"#));
        }
        format!(r#"{{"hotspots":[{}]}}"#, hotspots.join(","))
    }
}

impl Operator for Hotspots {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let mut parts = ValidParts::new(rows);
        while let Some((mut rows, numbers)) =
            parts.next(out, |rows| arrays(&self.settings.point, rows))
        {
            let texts = (0..rows.len()).map(|row| {
                let number = |column: &ArrayRef| match column.is_valid(row) {
                    true => column.as_primitive::<Float64Type>().value(row),
                    false => 0.0,
                };
                self.add(numbers.iter().map(number).collect());
                Scalar::Text(self.text())
            });
            rows.columns.push(array(&Type::Varchar(TEXT_LENGTH_MAX), texts));
            out.push(rows)?;
        }
        Ok(())
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.points]
    }
}
