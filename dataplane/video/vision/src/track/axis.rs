//! Position and speed of an object in one direction: a Kalman filter for a constant speed.

/// How much the speed of objects varies, in (percent per second)² for each second.
const SPEED_VARIANCE: f64 = 40.0;
/// The variance of the speed of a new object.
const NEW_SPEED_VARIANCE: f64 = 400.0;
const NEW_SIZES_PER_SECOND: f64 = 1.5;
/// By perspective, the speed of a fast object changes by this part in a second.
const SPEED_CHANGE: f64 = 0.7;

#[derive(Clone, Debug)]
pub(super) struct Axis {
    /// In percent of the picture.
    pub(super) position: f64,
    /// In percent for each second.
    pub(super) speed: f64,
    position_variance: f64,
    speed_variance: f64,
    covariance: f64,
}

/// How far a measured position is from the expected one.
pub(super) struct Misfit {
    /// In standard deviations.
    pub(super) deviations: f64,
    /// The negative logarithm of the probability, without constant parts.
    pub(super) value: f64,
}

impl Axis {
    /// Large objects are near, and cross the picture sooner.
    pub(super) fn new(position: f64, size: f64) -> Axis {
        Axis {
            speed_variance: NEW_SPEED_VARIANCE + (NEW_SIZES_PER_SECOND * size).powi(2),
            ..Axis::standing(position)
        }
    }

    pub(super) fn standing(position: f64) -> Axis {
        Axis { position, speed: 0.0, position_variance: 1.0, speed_variance: 0.0, covariance: 0.0 }
    }

    pub(super) fn advance(&mut self, seconds: f64) {
        let variance = SPEED_VARIANCE + (SPEED_CHANGE * self.speed).powi(2);
        self.position += self.speed * seconds;
        self.position_variance += seconds * (2.0 * self.covariance + seconds * self.speed_variance)
            + variance * seconds.powi(3) / 3.0;
        self.covariance += seconds * self.speed_variance + variance * seconds.powi(2) / 2.0;
        self.speed_variance += variance * seconds;
    }

    /// `error` is the standard deviation of measured positions.
    pub(super) fn misfit(&self, measured: f64, error: f64) -> Misfit {
        let variance = self.position_variance + error.powi(2);
        let square = (measured - self.position).powi(2) / variance;
        Misfit { deviations: square.sqrt(), value: square + variance.ln() }
    }

    pub(super) fn correct(&mut self, measured: f64, error: f64) {
        let total = self.position_variance + error.powi(2);
        let step = measured - self.position;
        let (trust, trust_speed) = (self.position_variance / total, self.covariance / total);
        self.position += trust * step;
        self.speed += trust_speed * step;
        self.speed_variance -= trust_speed * self.covariance;
        self.position_variance *= 1.0 - trust;
        self.covariance *= 1.0 - trust;
    }
}
