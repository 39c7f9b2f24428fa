//! Recognizes words, and builds the library's expressions.

use sqlparser::ast::{
    Expr, Function, FunctionArg, FunctionArgExpr, FunctionArgumentList, FunctionArguments,
    NullTreatment, ObjectName, WindowType,
};
use sqlparser::parser::Parser;
use sqlparser::tokenizer::Token;

pub(super) fn function(
    name: ObjectName,
    arguments: Vec<Expr>,
    null_treatment: Option<NullTreatment>,
    over: Option<WindowType>,
) -> Function {
    let arguments = arguments.into_iter().map(FunctionArgExpr::Expr).map(FunctionArg::Unnamed);
    Function {
        name,
        uses_odbc_syntax: false,
        parameters: FunctionArguments::None,
        args: FunctionArguments::List(FunctionArgumentList {
            duplicate_treatment: None,
            args: arguments.collect(),
            clauses: Vec::new(),
        }),
        within_group: Vec::new(),
        filter: None,
        null_treatment,
        over,
    }
}

/// True for a word without quotes, in any case.
pub(super) fn is_word(token: &Token, wanted: &str) -> bool {
    matches!(token, Token::Word(word)
        if word.quote_style.is_none() && word.value.eq_ignore_ascii_case(wanted))
}

/// Consumes the words if they are next.
pub(super) fn take_words(parser: &mut Parser<'_>, words: &[&str]) -> bool {
    let is_next = |(at, word): (usize, &&str)| is_word(&parser.peek_nth_token_ref(at).token, word);
    let are_next = words.iter().enumerate().all(is_next);
    if are_next {
        words.iter().for_each(|_| drop(parser.next_token()));
    }
    are_next
}
