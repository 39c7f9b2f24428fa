//! `IN (query)` and `EXISTS (query)` as parts of `WHERE`. The library parses expressions, but not these queries.

use sqlparser::ast::{BinaryOperator, Expr};
use sqlparser::dialect::{Dialect, Precedence};
use sqlparser::tokenizer::{Span, Token};

use crate::error::SqlError;
use crate::sql::SubqueryTest;
use crate::sql::dialect::FlinkDialect;
use crate::sql::parser::Code;
use crate::sql::syntax::is_word;

impl Code {
    /// Reads a condition. Returns its tests of subqueries, and its other parts.
    pub(in crate::sql) fn condition_with_subqueries(
        &mut self,
    ) -> Result<(Vec<SubqueryTest>, Option<Expr>), SqlError> {
        let (first, mut tests, mut rest) = (self.parser.index(), Vec::new(), None);
        loop {
            match self.subquery_test()? {
                Some(test) => tests.push(test),
                None => {
                    let part = self.operand_of(Precedence::And)?;
                    rest = Some(match rest {
                        None => part,
                        Some(left) => Expr::BinaryOp {
                            left: Box::new(left),
                            op: BinaryOperator::And,
                            right: Box::new(part),
                        },
                    });
                }
            }
            if !self.take_word("AND") {
                break;
            }
        }
        if !self.peek_word("OR") {
            return Ok((tests, rest));
        }
        // The planner refuses subqueries within expressions.
        self.go_back(first);
        Ok((Vec::new(), Some(self.expression()?)))
    }

    fn subquery_test(&mut self) -> Result<Option<SubqueryTest>, SqlError> {
        let (first, span) = (self.parser.index(), self.span());
        let mut is_negated = self.take_word("NOT");
        if self.take_word("EXISTS") {
            return self.test_of(None, is_negated, span).map(Some);
        }
        if let Ok(value) = self.operand_of(Precedence::Between) {
            is_negated ^= self.take_word("NOT");
            if self.take_word("IN") && self.is_query_next() {
                return self.test_of(Some(value), is_negated, span).map(Some);
            }
        }
        self.go_back(first);
        Ok(None)
    }

    fn test_of(
        &mut self,
        value: Option<Expr>,
        is_negated: bool,
        span: Span,
    ) -> Result<SubqueryTest, SqlError> {
        self.expect(&Token::LParen)?;
        let query = self.nested(Code::query)?;
        self.expect(&Token::RParen)?;
        Ok(SubqueryTest { value, is_negated, query, span })
    }

    fn is_query_next(&self) -> bool {
        let [parenthesis, word] = self.parser.peek_tokens_ref();
        parenthesis.token == Token::LParen
            && ["SELECT", "WITH"].iter().any(|first| is_word(&word.token, first))
    }

    /// Reads an expression up to the next operator of this precedence.
    fn operand_of(&mut self, operator: Precedence) -> Result<Expr, SqlError> {
        Ok(self.parser.parse_subexpr(FlinkDialect.prec_value(operator))?)
    }

    fn go_back(&mut self, index: usize) {
        while index < self.parser.index() {
            self.parser.prev_token();
        }
    }
}
