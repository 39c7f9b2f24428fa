//! Numbers as their decimal digits, of any length. Java rounds and prints floating-point numbers in this form.

/// The number is 0.digits times ten to the power of `point`.
pub(crate) struct DecimalDigits {
    is_negative: bool,
    /// Without zeros at both ends, so 0 has none.
    digits: String,
    point: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rounding {
    HalfAwayFromZero,
    TowardZero,
}

impl DecimalDigits {
    /// Reads a number such as `-12.5` or `1e-3`.
    pub(crate) fn parse(text: &str) -> Option<DecimalDigits> {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let unsigned = mantissa.strip_prefix(['+', '-']).unwrap_or(mantissa);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let all = [whole, fraction].concat();
        if all.is_empty() || !all.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let significant = all.trim_start_matches('0');
        let point = significant.len() as i64 - fraction.len() as i64;
        let point = point + i64::from(exponent.parse::<i32>().ok()?);
        Some(DecimalDigits {
            is_negative: mantissa.starts_with('-'),
            digits: significant.trim_end_matches('0').to_owned(),
            point: if significant.is_empty() { 1 } else { point },
        })
    }

    /// The shortest digits that identify a finite floating-point number. Of two that are equally near, Java takes the
    /// even one, which the standard library does not.
    pub(crate) fn of_float(number: impl zmij::Float) -> DecimalDigits {
        DecimalDigits::parse(zmij::Buffer::new().format(number)).expect("the number is finite")
    }

    /// The number of digits after the point. It is negative for a multiple of ten.
    pub(crate) fn scale(&self) -> i64 {
        if self.digits.is_empty() { 0 } else { self.digits.len() as i64 - self.point }
    }

    /// The number times ten to the power of `scale`, as an integer. `None` if that is too large.
    pub(crate) fn scaled(&self, scale: i64, rounding: Rounding) -> Option<i128> {
        let Ok(count) = usize::try_from(self.point.saturating_add(scale)) else { return Some(0) };
        if self.digits.is_empty() {
            return Some(0);
        }
        let mut digits = self.digits.bytes().chain(std::iter::repeat(b'0'));
        let add = |sum: i128, digit: u8| sum.checked_mul(10)?.checked_add((digit - b'0').into());
        let whole = digits.by_ref().take(count).try_fold(0, add)?;
        let rounds_up = rounding == Rounding::HalfAwayFromZero && Some(b'5') <= digits.next();
        let whole = whole.checked_add(rounds_up.into())?;
        Some(if self.is_negative { -whole } else { whole })
    }

    /// As Java's `Double.toString`: `0.001` to `9999999.0`, and otherwise `1.0E7`.
    pub(crate) fn float_text(&self) -> String {
        match self.point {
            -2..=7 if self.scale() <= 0 => self.plain_text() + ".0",
            -2..=7 => self.plain_text(),
            _ => format!("{}E{}", self.mantissa(".0"), self.point - 1),
        }
    }

    /// As Java's `BigDecimal.toString`: `1E+2` for a multiple of ten, and `1E-7` for a small number.
    pub(crate) fn decimal_text(&self) -> String {
        match 0 <= self.scale() && -6 < self.point {
            true => self.plain_text(),
            false => format!("{}E{:+}", self.mantissa(""), self.point - 1),
        }
    }

    /// Without an exponent.
    pub(crate) fn plain_text(&self) -> String {
        let zeros = |count: i64| "0".repeat(count as usize);
        let sign = if self.is_negative { "-" } else { "" };
        match self.point {
            ..=0 => format!("{sign}0.{}{}", zeros(-self.point), self.digits),
            point if self.digits.len() as i64 <= point => {
                format!("{sign}{}{}", self.digits, zeros(point - self.digits.len() as i64))
            }
            point => {
                let (whole, fraction) = self.digits.split_at(point as usize);
                format!("{sign}{whole}.{fraction}")
            }
        }
    }

    /// The digits with a point after the first one. A single digit is followed by `end`.
    fn mantissa(&self, end: &str) -> String {
        let sign = if self.is_negative { "-" } else { "" };
        match self.digits.split_at(1) {
            (first, "") => format!("{sign}{first}{end}"),
            (first, rest) => format!("{sign}{first}.{rest}"),
        }
    }
}
