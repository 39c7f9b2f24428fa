//! Parses expressions by recursive descent.
//!
//! ```text
//!  condition   = conjunction {OR conjunction}
//!  conjunction = negation {AND negation}
//!  negation    = NOT negation | "(" condition ")" | function "(" operands ")" | operand comparison
//!  comparison  = comparator operand | BETWEEN operand AND operand | IN "(" operands ")"
//!  operand     = path | :value | size "(" operand ")" | "(" operand ")"
//!
//!  update      = {SET path "=" sum, ... | REMOVE path, ... | ADD path :value, ... | DELETE path :value, ...}
//!  sum         = term [("+" | "-") term]
//!  term        = path | :value | if_not_exists "(" path, term ")" | list_append "(" term, term ")" | "(" sum ")"
//! ```

use std::sync::Arc;

use crate::condition::{Condition, Operand, Operator};
use crate::error::ItemError;
use crate::lexer::Tokens;
use crate::path::{AttributePath, PathStep};
use crate::placeholders::Placeholders;
use crate::projection::Projection;
use crate::update::{Combination, Term, Update, UpdateAction};
use crate::value::{AttributeValue, DEPTH_MAX};

const EXPRESSION_BYTES_MAX: usize = 4096;
/// The levels of parentheses, calls and NOT. The limit protects the stack.
const NESTING_MAX: usize = 64;
const KEYWORDS: [&str; 8] = ["AND", "OR", "NOT", "BETWEEN", "IN", "SET", "ADD", "DELETE"];

type Parsed<T> = Result<T, ItemError>;

/// # Errors
/// The first error in the expression.
pub fn parse_condition(text: &str, placeholders: &mut Placeholders) -> Parsed<Condition> {
    Parser::whole(text, placeholders, Parser::condition)
}

/// # Errors
/// The first error in the expression.
pub fn parse_update(text: &str, placeholders: &mut Placeholders) -> Parsed<Update> {
    Parser::whole(text, placeholders, Parser::update)
}

/// # Errors
/// The first error in the expression.
pub fn parse_projection(text: &str, placeholders: &mut Placeholders) -> Parsed<Projection> {
    Projection::new(Parser::whole(text, placeholders, |parser| parser.list(",", Parser::path))?)
}

struct Parser<'a> {
    tokens: Tokens<'a>,
    placeholders: &'a mut Placeholders,
    nesting: usize,
}

impl<'a> Parser<'a> {
    fn whole<T>(
        text: &'a str,
        placeholders: &'a mut Placeholders,
        rule: impl FnOnce(&mut Self) -> Parsed<T>,
    ) -> Parsed<T> {
        ItemError::unless(
            text.len() <= EXPRESSION_BYTES_MAX,
            format_args!("An expression has at most {EXPRESSION_BYTES_MAX} bytes"),
        )?;
        let mut parser = Parser { tokens: Tokens(text), placeholders, nesting: 0 };
        let parsed = rule(&mut parser)?;
        if parser.tokens.peek().is_empty() {
            Ok(parsed)
        } else {
            Err(parser.tokens.unexpected("the end"))
        }
    }

    fn nested<T>(&mut self, rule: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        ItemError::unless(
            self.nesting < NESTING_MAX,
            format_args!("An expression has at most {NESTING_MAX} levels of nesting"),
        )?;
        self.nesting += 1;
        let parsed = rule(self);
        self.nesting -= 1;
        parsed
    }

    fn in_parentheses<T>(&mut self, rule: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        self.tokens.expect("(")?;
        let parsed = self.nested(rule)?;
        self.tokens.expect(")").map(|()| parsed)
    }

    fn list<T>(
        &mut self,
        separator: &str,
        rule: impl Fn(&mut Self) -> Parsed<T>,
    ) -> Parsed<Vec<T>> {
        let mut list = vec![rule(self)?];
        while self.tokens.accept(separator) {
            list.push(rule(self)?);
        }
        Ok(list)
    }

    fn condition(&mut self) -> Parsed<Condition> {
        let mut parts =
            self.list("OR", |parser| parser.list("AND", Self::negation).map(Condition::All))?;
        Ok(if parts.len() == 1 { parts.remove(0) } else { Condition::Any(parts) })
    }

    fn negation(&mut self) -> Parsed<Condition> {
        if self.tokens.accept("NOT") {
            return Ok(Condition::Not(Box::new(self.nested(Self::negation)?)));
        }
        if self.tokens.peek() == "(" && !self.is_operand_next() {
            return self.in_parentheses(Self::condition);
        }
        let operator = match self.tokens.peek_call() {
            Some("attribute_exists") => Operator::Exists,
            Some("attribute_not_exists") => Operator::NotExists,
            Some("attribute_type") => Operator::HasType,
            Some("begins_with") => Operator::BeginsWith,
            Some("contains") => Operator::Contains,
            _ => return self.comparison(),
        };
        Condition::test(self.tokens.take(), operator, self.operands()?)
    }

    fn is_operand_next(&mut self) -> bool {
        let start = self.tokens;
        let is_operand = self.operand().is_ok();
        self.tokens = start;
        is_operand
    }

    fn comparison(&mut self) -> Parsed<Condition> {
        let mut operands = vec![self.operand()?];
        let operator = match self.tokens.peek().to_ascii_uppercase().as_str() {
            "=" => Operator::Equal,
            "<>" => Operator::NotEqual,
            "<" => Operator::Less,
            "<=" => Operator::LessOrEqual,
            ">" => Operator::Greater,
            ">=" => Operator::GreaterOrEqual,
            "BETWEEN" => Operator::Between,
            "IN" => Operator::In,
            _ => return Err(self.tokens.unexpected("a comparison")),
        };
        let name = self.tokens.take();
        match operator {
            Operator::In => operands.extend(self.operands()?),
            Operator::Between => {
                operands.push(self.operand()?);
                self.tokens.expect("AND")?;
                operands.push(self.operand()?);
            }
            _ => operands.push(self.operand()?),
        }
        Condition::test(name, operator, operands)
    }

    fn operands(&mut self) -> Parsed<Vec<Operand>> {
        self.in_parentheses(|parser| parser.list(",", Self::operand))
    }

    fn operand(&mut self) -> Parsed<Operand> {
        match (self.tokens.peek_call(), self.tokens.peek()) {
            (Some("size"), _) => {
                self.tokens.take();
                self.in_parentheses(Self::operand)?.size()
            }
            (Some(_), _) => Err(self.tokens.unexpected("a path, a :value or size()")),
            (None, "(") => self.in_parentheses(Self::operand),
            (None, next) if next.starts_with(':') => self.value().map(Operand::Value),
            (None, _) => self.path().map(Operand::Path),
        }
    }

    fn update(&mut self) -> Parsed<Update> {
        let (mut actions, mut unused) = (Vec::new(), vec!["SET", "REMOVE", "ADD", "DELETE"]);
        while actions.is_empty() || !self.tokens.peek().is_empty() {
            let at = unused.iter().position(|clause| self.tokens.accept(clause));
            let at = at.ok_or_else(|| {
                self.tokens.unexpected("SET, REMOVE, ADD or DELETE, each at most once")
            })?;
            let clause = unused.remove(at);
            actions.extend(self.list(",", |parser| Ok((parser.path()?, parser.action(clause)?)))?);
        }
        Update::new(actions, true)
    }

    fn action(&mut self, clause: &str) -> Parsed<UpdateAction> {
        let mut typed = |types: &[&str]| {
            self.value().and_then(|value| value.expect_type(clause, types).map(|()| value))
        };
        match clause {
            "ADD" => typed(&["N", "SS", "NS", "BS"]).map(UpdateAction::Add),
            "DELETE" => typed(&["SS", "NS", "BS"]).map(UpdateAction::Delete),
            "REMOVE" => Ok(UpdateAction::Remove),
            _ => self.tokens.expect("=").and_then(|()| self.sum()).map(UpdateAction::Set),
        }
    }

    fn sum(&mut self) -> Parsed<Term> {
        let left = self.term()?;
        let combination = match self.tokens.peek() {
            "+" => Combination::Sum,
            "-" => Combination::Difference,
            _ => return Ok(left),
        };
        self.tokens.take();
        Term::combined(combination, [left, self.term()?])
    }

    fn term(&mut self) -> Parsed<Term> {
        match (self.tokens.peek_call(), self.tokens.peek()) {
            (Some("if_not_exists"), _) => {
                let (path, default) = self.call(Self::path)?;
                Ok(Term::IfNotExists(path, Box::new(default)))
            }
            (Some("list_append"), _) => {
                Term::combined(Combination::ListAppend, self.call(Self::term)?.into())
            }
            (Some(_), _) => {
                Err(self.tokens.unexpected("a path, a :value, if_not_exists() or list_append()"))
            }
            (None, "(") => self.in_parentheses(Self::sum),
            (None, next) if next.starts_with(':') => self.value().map(Term::Value),
            (None, _) => self.path().map(Term::Path),
        }
    }

    /// Parses a function of an update, and returns its two arguments.
    fn call<T>(&mut self, first: fn(&mut Self) -> Parsed<T>) -> Parsed<(T, Term)> {
        self.tokens.take();
        self.in_parentheses(|parser| {
            let first = first(parser)?;
            parser.tokens.expect(",")?;
            Ok((first, parser.term()?))
        })
    }

    fn value(&mut self) -> Parsed<Arc<AttributeValue>> {
        match self.tokens.peek().as_bytes() {
            [b':', _, ..] => self.placeholders.values.get(self.tokens.take()),
            _ => Err(self.tokens.unexpected("a :value")),
        }
    }

    fn path(&mut self) -> Parsed<AttributePath> {
        let mut steps = vec![self.name()?];
        while steps.len() <= DEPTH_MAX {
            if self.tokens.accept(".") {
                steps.push(self.name()?);
            } else if self.tokens.accept("[") {
                let index =
                    self.tokens.peek().parse().map_err(|_| self.tokens.unexpected("an index"))?;
                self.tokens.take();
                self.tokens.expect("]")?;
                steps.push(PathStep::Index(index));
            } else {
                return Ok(AttributePath(steps));
            }
        }
        Err(ItemError(format!("A path has at most {DEPTH_MAX} levels of nesting")))
    }

    fn name(&mut self) -> Parsed<PathStep> {
        let next = self.tokens.peek();
        let is_keyword = KEYWORDS.iter().any(|keyword| keyword.eq_ignore_ascii_case(next));
        match next.as_bytes() {
            [b'#', _, ..] => self.placeholders.names.get(self.tokens.take()).map(PathStep::Name),
            [first, ..] if first.is_ascii_alphabetic() && !is_keyword => {
                Ok(PathStep::Name(self.tokens.take().into()))
            }
            _ => Err(self.tokens.unexpected("the name of an attribute, or a #name")),
        }
    }
}
