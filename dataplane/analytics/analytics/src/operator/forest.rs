//! `RANDOM_CUT_FOREST`: scores that say how unusual a row is.

use arrow_array::BooleanArray;
use krcf::{RandomCutForest, RandomCutForestOptions};
use serde::{Deserialize, Serialize};

use super::{Operator, Output, ValidParts};
use crate::expression::{Expression, Fault, arrays};
use crate::rows::{Rows, Scalar, array, scalar};
use crate::state::{KeyedState, StatePart, StateResult, StateStorage, StateValue};
use crate::types::{TEXT_LENGTH_MAX, Type};

/// The settings of `RANDOM_CUT_FOREST`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ForestSettings {
    /// The numbers of a row that make its point, as doubles.
    pub(crate) point: Vec<Expression>,
    pub(crate) trees: usize,
    pub(crate) sample: usize,
    /// The number of rows after which a row counts less.
    pub(crate) decay: usize,
    /// The number of consecutive rows that make one point.
    pub(crate) shingle: usize,
    pub(crate) explanation: Option<Explanation>,
}

/// The settings that `RANDOM_CUT_FOREST_WITH_EXPLANATION` adds.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Explanation {
    /// The columns of the point.
    pub(crate) names: Vec<String>,
    /// True to say whether a number is too high or too low.
    pub(crate) has_direction: bool,
}

/// Adds an anomaly score to each row.
pub(crate) struct Forest {
    settings: ForestSettings,
    /// The model before the first row.
    empty: Model,
    /// The model under the empty key. As keyed state, it is written in the background.
    model: KeyedState<Model>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Model {
    forest: RandomCutForest,
    seen: usize,
    memory_bytes: usize,
}

impl StateValue for Model {
    fn heap_bytes(&self) -> usize {
        self.memory_bytes
    }
}

impl Forest {
    /// # Errors
    /// The library refuses the settings.
    pub(crate) fn new(settings: &ForestSettings, storage: &StateStorage) -> Result<Forest, String> {
        let options = RandomCutForestOptions {
            // The library multiplies it by the size of the shingle.
            dimensions: settings.point.len(),
            shingle_size: settings.shingle,
            num_trees: Some(settings.trees),
            sample_size: Some(settings.sample),
            output_after: Some(settings.sample),
            // The same input gives the same scores.
            random_seed: Some(0),
            #[expect(clippy::cast_precision_loss, reason = "decays are small")]
            lambda: Some(1.0 / settings.decay as f64),
            internal_shingling: Some(true),
            parallel_execution_enabled: Some(false),
            ..RandomCutForestOptions::default()
        };
        let forest = RandomCutForest::new(options).map_err(|error| error.to_string())?;
        let point_bytes = size_of::<f32>() * settings.shingle * settings.point.len();
        let empty =
            Model { forest, seen: 0, memory_bytes: settings.trees * settings.sample * point_bytes };
        Ok(Forest { settings: settings.clone(), empty, model: KeyedState::new(storage.appender()) })
    }
}

impl Model {
    /// Returns the score and the explanation of a point, and learns it.
    fn score(
        &mut self,
        settings: &ForestSettings,
        point: &[f32],
    ) -> Result<(f64, Option<String>), Fault> {
        let failed = |error| Fault::new(format!("RANDOM_CUT_FOREST: {error}"));
        // One infinite number would damage the forest.
        if !point.iter().all(|number| number.is_finite()) {
            return Err(Fault::new("RANDOM_CUT_FOREST has no score for a number above 3.4e38"));
        }
        // The first rows are learned without a score.
        let is_learning = self.seen < settings.sample;
        let score = if is_learning { 0.0 } else { self.forest.score(point).map_err(failed)? };
        let explanation = match &settings.explanation {
            None => None,
            Some(explanation) if is_learning => Some(explanation.text(&[], &[])),
            Some(explanation) => {
                let parts = self.forest.attribution(point).map_err(failed)?;
                Some(explanation.text(&parts.high, &parts.low))
            }
        };
        self.forest.update(point).map_err(failed)?;
        self.seen += 1;
        Ok((score, explanation))
    }
}

impl Explanation {
    /// The share of each column in the score, as AWS writes it. `high` and `low` have the shares of numbers that are too
    /// high and too low, for each row of a shingle.
    fn text(&self, high: &[f64], low: &[f64]) -> String {
        let sum =
            |shares: &[f64], at| shares.iter().skip(at).step_by(self.names.len()).sum::<f64>();
        let columns = self.names.iter().enumerate().map(|(at, name)| {
            let (high, low) = (sum(high, at), sum(low, at));
            // The sum of nothing is -0.0.
            let score = high + low + 0.0;
            let strength = if score == 0.0 { 0.0 } else { (high - low).abs() / score };
            let direction = match self.has_direction {
                true if low < high => format!(r#""DIRECTION":"HIGH","STRENGTH":"{strength:.4}","#),
                true => format!(r#""DIRECTION":"LOW","STRENGTH":"{strength:.4}","#),
                false => String::new(),
            };
            let name = serde_json::Value::from(name.as_str());
            format!(r#"{name}:{{{direction}"ATTRIBUTION_SCORE":"{score:.4}"}}"#)
        });
        format!("{{{}}}", columns.collect::<Vec<String>>().join(","))
    }
}

impl Operator for Forest {
    fn push(&mut self, _: usize, rows: Rows, out: &mut dyn Output) -> StateResult {
        let settings = &self.settings;
        let mut parts = ValidParts::new(rows);
        while let Some((mut rows, point)) = parts.next(out, |rows| arrays(&settings.point, rows)) {
            let (mut scores, mut explanations) = (Vec::new(), Vec::new());
            let mut are_valid = Vec::with_capacity(rows.len());
            for row in 0..rows.len() {
                #[expect(clippy::cast_possible_truncation, reason = "the library has floats")]
                let number = |column| match scalar(column, row) {
                    Scalar::Double(number) => number as f32,
                    _ => 0.0,
                };
                let point: Vec<f32> = point.iter().map(|column| number(column)).collect();
                let score = |model: &mut Option<Model>| {
                    model.get_or_insert_with(|| self.empty.clone()).score(settings, &point)
                };
                let (score, explanation) = match self.model.update(&[], score)? {
                    Ok((score, explanation)) => (Scalar::Double(score), explanation),
                    Err(fault) => {
                        out.fail(rows.times.value(row), fault);
                        (Scalar::Null, None)
                    }
                };
                are_valid.push(score != Scalar::Null);
                scores.push(score);
                explanations.push(explanation.map_or(Scalar::Null, Scalar::Text));
            }
            rows.columns.push(array(&Type::Double, scores));
            if settings.explanation.is_some() {
                rows.columns.push(array(&Type::Varchar(TEXT_LENGTH_MAX), explanations));
            }
            out.push(rows.filter(&BooleanArray::from(are_valid)))?;
        }
        Ok(())
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.model]
    }
}
