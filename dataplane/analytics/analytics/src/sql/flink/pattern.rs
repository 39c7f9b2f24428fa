//! The clause `MATCH_RECOGNIZE`.

use sqlparser::ast::{Expr, OrderByExpr};
use sqlparser::tokenizer::{Span, Token};

use crate::error::SqlError;
use crate::sql::parser::Code;
use crate::sql::{Alias, Name, Source};

const VARIABLES_MAX: usize = 100;

#[derive(Clone, Debug)]
pub(crate) struct MatchRecognize {
    pub(crate) span: Span,
    pub(crate) source: Source,
    pub(crate) partition: Vec<Expr>,
    pub(crate) order_by: Vec<OrderByExpr>,
    pub(crate) measures: Vec<(Expr, Name)>,
    pub(crate) after_match: AfterMatch<Name>,
    pub(crate) pattern: Vec<(Name, Quantifier)>,
    pub(crate) within: Option<Expr>,
    pub(crate) definitions: Vec<(Name, Expr)>,
    pub(crate) alias: Option<Alias>,
}

/// The first row at which the next match can begin. `V` identifies a variable.
#[derive(Clone, Copy, Debug)]
pub(crate) enum AfterMatch<V> {
    PastLastRow,
    NextRow,
    First(V),
    Last(V),
}

/// The number of rows of a variable.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Quantifier {
    pub(crate) min: u64,
    pub(crate) max: u64,
    /// True if a row that fits this variable is not offered to the next one.
    pub(crate) is_greedy: bool,
}

impl Code {
    /// Reads the clause that follows `source`.
    pub(super) fn match_recognize(&mut self, source: Source) -> Result<MatchRecognize, SqlError> {
        let span = self.span();
        self.expect_word("MATCH_RECOGNIZE")?;
        self.expect(&Token::LParen)?;
        let partition = self.take_words(&["PARTITION", "BY"]).then(|| self.list(Code::expression));
        let partition = partition.transpose()?.unwrap_or_default();
        if !self.take_words(&["ORDER", "BY"]) {
            return Err(self.expected("ORDER BY with the event time"));
        }
        let order_by = self.list(|code| Ok(code.parser.parse_order_by_expr()?))?;
        let measures = self.take_word("MEASURES").then(|| self.list(Code::measure));
        let measures = measures.transpose()?.unwrap_or_default();
        if self.peek_word("ALL") {
            let error = SqlError::new("ALL ROWS PER MATCH is not supported").at(self.span());
            return Err(error.hint("Write ONE ROW PER MATCH"));
        }
        self.take_words(&["ONE", "ROW", "PER", "MATCH"]);
        let after_match = self.after_match()?;
        let pattern = self.pattern()?;
        let within = self.take_word("WITHIN").then(|| self.expression()).transpose()?;
        self.expect_word("DEFINE")?;
        let definitions = self.list(|code| {
            let name = code.name("a variable of the pattern")?;
            code.expect_word("AS")?;
            Ok((name, code.expression()?))
        })?;
        self.expect(&Token::RParen)?;
        let alias = self.alias()?;
        Ok(MatchRecognize {
            span,
            source,
            partition,
            order_by,
            measures,
            after_match,
            pattern,
            within,
            definitions,
            alias,
        })
    }

    fn measure(&mut self) -> Result<(Expr, Name), SqlError> {
        // With one row for each match, both mean all of its rows.
        let _ = self.take_modifier("FINAL") || self.take_modifier("RUNNING");
        let value = self.expression()?;
        self.expect_word("AS")?;
        Ok((value, self.name("the name of the measure")?))
    }

    fn after_match(&mut self) -> Result<AfterMatch<Name>, SqlError> {
        // The default is Flink's. The standard has PAST LAST ROW.
        if !self.take_words(&["AFTER", "MATCH", "SKIP"]) || self.take_words(&["TO", "NEXT", "ROW"])
        {
            return Ok(AfterMatch::NextRow);
        }
        if self.take_words(&["PAST", "LAST", "ROW"]) {
            return Ok(AfterMatch::PastLastRow);
        }
        if !self.take_word("TO") {
            return Err(self.expected("PAST LAST ROW, TO NEXT ROW, TO FIRST or TO LAST"));
        }
        if self.take_word("FIRST") {
            return self.name("a variable of the pattern").map(AfterMatch::First);
        }
        self.take_word("LAST");
        self.name("a variable of the pattern").map(AfterMatch::Last)
    }

    fn pattern(&mut self) -> Result<Vec<(Name, Quantifier)>, SqlError> {
        self.expect_word("PATTERN")?;
        self.expect(&Token::LParen)?;
        let mut variables = Vec::new();
        while variables.is_empty() || !self.take(&Token::RParen) {
            let name = self.name("a variable").map_err(|error| {
                error
                    .hint("A pattern is a sequence such as A B+ C, without groups and alternatives")
            })?;
            if variables.len() == VARIABLES_MAX {
                let message = format!("a pattern has at most {VARIABLES_MAX} variables");
                return Err(SqlError::new(message).at(name.span));
            }
            variables.push((name, self.quantifier()?));
        }
        Ok(variables)
    }

    fn quantifier(&mut self) -> Result<Quantifier, SqlError> {
        let span = self.span();
        let question_mark = Token::Placeholder("?".to_owned());
        let (min, max) = if self.take(&Token::Mul) {
            (0, u64::MAX)
        } else if self.take(&Token::Plus) {
            (1, u64::MAX)
        } else if self.take(&question_mark) {
            (0, 1)
        } else if self.take(&Token::LBrace) {
            let min = self.row_count()?;
            let max =
                if self.take(&Token::Comma) { self.row_count()?.or(Some(u64::MAX)) } else { min };
            self.expect(&Token::RBrace)?;
            (min.unwrap_or(0), max.unwrap_or(0))
        } else {
            return Ok(Quantifier { min: 1, max: 1, is_greedy: false });
        };
        if max < min.max(1) {
            return Err(SqlError::new("the quantifier allows no rows")
                .at(span)
                .hint("Write {2}, {2,} or {2,5}"));
        }
        let is_reluctant = self.take(&question_mark);
        // As in Flink, `A?` is tried with and without the row.
        Ok(Quantifier { min, max, is_greedy: !is_reluctant && min.max(1) < max })
    }

    fn row_count(&mut self) -> Result<Option<u64>, SqlError> {
        let Token::Number(digits, _) = &self.parser.peek_token_ref().token else { return Ok(None) };
        let count = digits.parse().map_err(|_| self.expected("a number of rows"))?;
        self.parser.next_token();
        Ok(Some(count))
    }
}
