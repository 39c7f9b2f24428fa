//! `GROUP BY` of Flink SQL, with `GROUPING SETS`, `ROLLUP` and `CUBE`.

use sqlparser::ast::Expr;
use sqlparser::tokenizer::Token;

use crate::error::SqlError;
use crate::sql::Grouping;
use crate::sql::parser::Code;
use crate::sql::syntax::is_word;

/// Each row is aggregated once for each set. A cube of eight keys has this many.
const SETS_MAX: usize = 256;

/// Positions in the list of all keys.
type Set = Vec<usize>;

impl Code {
    pub(in crate::sql) fn grouping_sets(&mut self) -> Result<Grouping, SqlError> {
        let (mut keys, mut sets) = (Vec::new(), vec![Set::new()]);
        self.list(|code| {
            let next = code.grouping_element(&mut keys)?;
            sets = code.product(&sets, &next)?;
            Ok(())
        })?;
        Ok(if sets.len() == 1 { Grouping::Keys(keys) } else { Grouping::Sets { keys, sets } })
    }

    fn grouping_element(&mut self, keys: &mut Vec<Expr>) -> Result<Vec<Set>, SqlError> {
        let mut sets = vec![Set::new()];
        if self.take_words(&["GROUPING", "SETS"]) {
            self.expect(&Token::LParen)?;
            sets.clear();
            self.list(|code| {
                sets.extend(code.nested(|code| code.grouping_element(keys))?);
                code.check_set_count(sets.len())
            })?;
        } else if self.take_call("ROLLUP") {
            for part in self.list(|code| code.key_set(keys))? {
                sets.insert(0, [&sets[0][..], &part].concat());
                self.check_set_count(sets.len())?;
            }
        } else if self.take_call("CUBE") {
            for part in self.list(|code| code.key_set(keys))? {
                sets = self.product(&sets, &[part, Set::new()])?;
            }
        } else {
            return Ok(vec![self.key_set(keys)?]);
        }
        self.expect(&Token::RParen)?;
        Ok(sets)
    }

    /// Reads `key`, `(key, …)` or `()`.
    fn key_set(&mut self, keys: &mut Vec<Expr>) -> Result<Set, SqlError> {
        let first = keys.len();
        if !self.parser.consume_tokens(&[Token::LParen, Token::RParen]) {
            match self.expression()? {
                Expr::Tuple(parts) => keys.extend(parts),
                key => keys.push(key),
            }
        }
        Ok((first..keys.len()).collect())
    }

    /// Consumes `name (` if it is next.
    fn take_call(&mut self, name: &str) -> bool {
        let [word, next] = self.parser.peek_tokens_ref();
        is_word(&word.token, name)
            && next.token == Token::LParen
            && self.take_word(name)
            && self.take(&Token::LParen)
    }

    fn product(&self, left: &[Set], right: &[Set]) -> Result<Vec<Set>, SqlError> {
        self.check_set_count(left.len() * right.len())?;
        let unions = |one: &Set| Vec::from_iter(right.iter().map(|it| [&one[..], it].concat()));
        Ok(left.iter().flat_map(unions).collect())
    }

    fn check_set_count(&self, count: usize) -> Result<(), SqlError> {
        if count <= SETS_MAX {
            return Ok(());
        }
        Err(SqlError::new(format!("GROUP BY has more than {SETS_MAX} grouping sets"))
            .at(self.span())
            .hint("List those that you need in GROUPING SETS"))
    }
}
