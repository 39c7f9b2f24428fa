//! Translates expressions for the interpreter, whose operators differ from jq 1.6 when an operand has several
//! results, and which cannot assign to all paths.

use std::cell::Cell;

use jaq_core::load::Arena;
use jaq_core::load::lex::StrPart;
use jaq_core::load::parse::{BinaryOp, Def, Pattern, Term as AnyTerm};
use jaq_core::ops::Math;
use jaq_core::path::{Opt, Part, Path};

pub(super) type Term<'a> = AnyTerm<&'a str>;
pub(super) type Operator<'a> = BinaryOp<&'a str>;

/// Creates names that no program can contain.
pub(super) struct Names<'a> {
    pub(super) texts: &'a Arena,
    count: Cell<usize>,
    is_library: bool,
}

impl<'a> Names<'a> {
    pub(super) fn new(texts: &'a Arena, is_library: bool) -> Names<'a> {
        Names { texts, count: Cell::new(0), is_library }
    }

    fn variable(&self) -> &'a str {
        self.count.set(self.count.get() + 1);
        self.texts.alloc(format!("$ {}", self.count.get()))
    }

    fn function(&self) -> &'a str {
        self.count.set(self.count.get() + 1);
        self.texts.alloc(format!("function {}", self.count.get()))
    }

    pub(super) fn operation(
        &self,
        left: Term<'a>,
        operator: Operator<'a>,
        right: Term<'a>,
    ) -> Term<'a> {
        match operator {
            BinaryOp::Assign => Term::Call("_assign", vec![left, right]),
            BinaryOp::Update => Term::Call("_modify", vec![left, right]),
            BinaryOp::UpdateMath(operator) => self.update(left, BinaryOp::Math(operator), right),
            BinaryOp::UpdateAlt => self.update(left, BinaryOp::Alt, right),
            // The right side is the outer loop.
            BinaryOp::Math(_) | BinaryOp::Cmp(_)
                if !has_one_result(&left) && !has_one_result(&right) =>
            {
                let variable = self.variable();
                bind(right, variable, binary(left, operator, Term::Var(variable)))
            }
            operator => binary(left, operator, right),
        }
    }

    /// Translates `left OPERATOR= right`.
    fn update(&self, left: Term<'a>, operator: Operator<'a>, right: Term<'a>) -> Term<'a> {
        let variable = self.variable();
        let change = binary(Term::Id, operator, Term::Var(variable));
        bind(right, variable, Term::Call("_modify", vec![left, change]))
    }

    /// Creates a string. The last expression in it is the outermost loop.
    pub(super) fn string(
        &self,
        format: Option<&'a str>,
        mut parts: Vec<StrPart<&'a str, Term<'a>>>,
    ) -> Term<'a> {
        let is_loop = |part: &&mut StrPart<&'a str, Term<'a>>| matches!(part, StrPart::Term(term) if !has_one_result(term));
        if parts.iter_mut().filter(is_loop).count() < 2 {
            return Term::Str(format, parts);
        }
        let mut loops = Vec::new();
        for part in parts.iter_mut().filter(is_loop) {
            let variable = self.variable();
            if let StrPart::Term(term) = std::mem::replace(part, StrPart::Term(Term::Var(variable)))
            {
                loops.push((variable, term));
            }
        }
        let string = Term::Str(format, parts);
        loops.into_iter().fold(string, |body, (variable, term)| bind(term, variable, body))
    }

    /// Translates `reduce` and `foreach`. The last result of an update is the next state of `reduce`, and null if
    /// there is none. In the library, each result is continued with.
    pub(super) fn fold(
        &self,
        kind: &'a str,
        source: Term<'a>,
        mut patterns: Vec<Pattern<&'a str>>,
        mut arguments: Vec<Term<'a>>,
    ) -> Term<'a> {
        if let ("reduce", [_, update]) = (kind, arguments.as_mut_slice())
            && !has_one_result(update)
        {
            *update = match std::mem::take(update) {
                // While `right` can have further results, the state is shared, and each addition would copy it.
                Term::BinOp(left, BinaryOp::Math(Math::Add), right)
                    if matches!(*left, Term::Id) =>
                {
                    Term::Call("unguarded_add_each", vec![Term::Arr(Some(right))])
                }
                other => other,
            };
            if !self.is_library {
                let results = Term::Arr(Some(Box::new(std::mem::take(update))));
                let last = Term::Neg(Box::new(Term::Num("1")));
                *update =
                    Term::Path(Box::new(results), Path(vec![(Part::Index(last), Opt::Essential)]));
            }
        }
        let (source, pattern) = match patterns.pop() {
            Some(only) if patterns.is_empty() => (source, only),
            last => {
                // Passes the variables of all alternatives on as an array.
                patterns.extend(last);
                let names = variables(&patterns);
                let values = names.iter().map(|name| Term::Var(name));
                let values = values.reduce(|all, next| binary(all, BinaryOp::Comma, next));
                let bound = self.destructure(source, patterns, Term::Arr(values.map(Box::new)));
                (bound, Pattern::Arr(names.into_iter().map(Pattern::Var).collect()))
            }
        };
        Term::Fold(kind, Box::new(source), pattern, arguments)
    }

    /// Binds the variables of the first pattern for which neither the pattern nor `body` fails. The variables of
    /// the other patterns are null.
    pub(super) fn destructure(
        &self,
        source: Term<'a>,
        mut patterns: Vec<Pattern<&'a str>>,
        body: Term<'a>,
    ) -> Term<'a> {
        if patterns.len() < 2 {
            return binary(source, BinaryOp::Pipe(patterns.pop()), body);
        }
        // The body is a function, so that it is not repeated for each pattern.
        let (input, value, function) = (self.variable(), self.variable(), self.function());
        let names = variables(&patterns);
        let mut attempts: Option<Term<'a>> = None;
        while let Some(pattern) = patterns.pop() {
            let own = variables(std::slice::from_ref(&pattern));
            let arguments = names.iter().map(|name| {
                if own.contains(name) { Term::Var(name) } else { Term::Call("null", Vec::new()) }
            });
            let call = Term::Call(function, arguments.collect());
            let attempt = binary(Term::Var(value), BinaryOp::Pipe(Some(pattern)), call);
            attempts = Some(match attempts {
                None => attempt,
                // The input of `catch` is the error.
                Some(next) => {
                    let next = binary(Term::Var(input), BinaryOp::Pipe(None), next);
                    Term::TryCatch(Box::new(attempt), Some(Box::new(next)))
                }
            });
        }
        let definition = Def { name: function, args: names, body };
        let attempts = Term::Def(vec![definition], Box::new(attempts.unwrap_or_default()));
        bind(Term::Id, input, bind(source, value, attempts))
    }
}

pub(super) fn binary<'a>(left: Term<'a>, operator: Operator<'a>, right: Term<'a>) -> Term<'a> {
    Term::BinOp(Box::new(left), operator, Box::new(right))
}

pub(super) fn text(text: &str) -> Term<'_> {
    Term::Str(None, vec![StrPart::Str(text)])
}

fn bind<'a>(source: Term<'a>, variable: &'a str, body: Term<'a>) -> Term<'a> {
    binary(source, BinaryOp::Pipe(Some(Pattern::Var(variable))), body)
}

/// False if the term can have no or several results. The results of functions are not known.
fn has_one_result(term: &Term<'_>) -> bool {
    match term {
        Term::Id | Term::Num(_) | Term::Var(_) | Term::Arr(_) => true,
        Term::Neg(inner) => has_one_result(inner),
        Term::Str(_, parts) => parts.iter().all(|part| match part {
            StrPart::Term(term) => has_one_result(term),
            StrPart::Str(_) | StrPart::Char(_) => true,
        }),
        Term::Obj(fields) => fields.iter().all(|(name, value)| {
            has_one_result(name) && value.as_ref().is_none_or(|value| has_one_result(value))
        }),
        Term::BinOp(_, BinaryOp::Comma, _) => false,
        Term::BinOp(left, _, right) => has_one_result(left) && has_one_result(right),
        Term::IfThenElse(branches, otherwise) => {
            branches
                .iter()
                .all(|(condition, then)| has_one_result(condition) && has_one_result(then))
                && otherwise.as_ref().is_none_or(|it| has_one_result(it))
        }
        Term::Path(of, path) => {
            has_one_result(of)
                && path.0.iter().all(|(part, opt)| {
                    matches!(opt, Opt::Essential)
                        && match part {
                            Part::Range(None, None) => false,
                            Part::Index(index) => has_one_result(index),
                            Part::Range(from, to) => {
                                [from, to].into_iter().flatten().all(has_one_result)
                            }
                        }
                })
        }
        Term::Call("_modify", _) => true,
        Term::Call("_assign", arguments) => arguments.get(1).is_some_and(has_one_result),
        _ => false,
    }
}

/// Returns the variables of patterns, each once.
fn variables<'a>(patterns: &[Pattern<&'a str>]) -> Vec<&'a str> {
    fn add<'a>(pattern: &Pattern<&'a str>, names: &mut Vec<&'a str>) {
        match pattern {
            Pattern::Var(name) if names.contains(name) => {}
            Pattern::Var(name) => names.push(name),
            Pattern::Arr(items) => items.iter().for_each(|item| add(item, names)),
            Pattern::Obj(fields) => fields.iter().for_each(|(_, value)| add(value, names)),
        }
    }
    let mut names = Vec::new();
    patterns.iter().for_each(|pattern| add(pattern, &mut names));
    names
}
