//! Parses programs by the grammar of jq 1.6.
//!
//! The interpreter's own parser has other precedences (`.a = .b // 1`), and refuses destructuring alternatives
//! (`?//`), `$__loc__` and `. * -1`.

use jaq_core::load::Arena;
use jaq_core::load::lex::StrPart;
use jaq_core::load::parse::{BinaryOp, Def, Pattern};
use jaq_core::ops::{Cmp, Math};
use jaq_core::path::{Opt, Part, Path};

use super::lexer::{Lexer, Token};
use super::terms::{Names, Operator, Term, text};

type Parsed<T> = Result<T, String>;

const KEYWORDS: [&str; 19] = [
    "__loc__", "and", "as", "catch", "def", "elif", "else", "end", "foreach", "if", "import",
    "include", "label", "module", "or", "reduce", "then", "try", "break",
];

/// The precedence of operators.
const PIPE: u8 = 0;
const COMMA: u8 = 1;
const FACTOR: u8 = 8;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Left,
    Right,
}

/// Parses the functions of the library.
///
/// # Errors
/// A sentence with the position.
pub(super) fn parse_definitions<'a>(text: &'a str, texts: &'a Arena) -> Parsed<Vec<Def<&'a str>>> {
    let mut parser = Parser::new(text, texts, true);
    let mut definitions = Vec::new();
    while !parser.next_equals(Token::End)? {
        definitions.push(parser.definition()?);
    }
    Ok(definitions)
}

/// Parses a whole program. `texts` keeps the texts that the translation adds.
///
/// # Errors
/// A sentence with the position.
pub(super) fn parse<'a>(text: &'a str, texts: &'a Arena) -> Parsed<Term<'a>> {
    let mut parser = Parser::new(text, texts, false);
    if parser.lexer.peek()? == Token::End {
        return Ok(Term::Id);
    }
    let mut definitions = Vec::new();
    loop {
        match parser.lexer.peek()? {
            Token::Name("import" | "include" | "module") => {
                return Err("import, include and module: there are no files to read".to_owned());
            }
            Token::Name("def") => definitions.push(parser.definition()?),
            Token::End if !definitions.is_empty() => return Ok(Term::Id),
            _ => break,
        }
    }
    let body = parser.expression()?;
    match parser.lexer.peek()? {
        Token::End => {}
        _ => return Err(parser.expected("the end")),
    }
    Ok(if definitions.is_empty() { body } else { Term::Def(definitions, Box::new(body)) })
}

struct Parser<'a> {
    lexer: Lexer<'a>,
    names: Names<'a>,
}

impl<'a> Parser<'a> {
    fn new(text: &'a str, texts: &'a Arena, is_library: bool) -> Parser<'a> {
        Parser { lexer: Lexer { text, at: 0 }, names: Names::new(texts, is_library) }
    }

    fn expected(&self, what: &str) -> String {
        format!("expected {what} at byte {}", self.lexer.at)
    }

    fn next_equals(&mut self, token: Token<'_>) -> Parsed<bool> {
        Ok(self.lexer.peek()? == token)
    }

    /// Skips the token if it is the next one.
    fn skip(&mut self, token: Token<'_>) -> Parsed<bool> {
        let is_next = self.next_equals(token)?;
        if is_next {
            self.lexer.next()?;
        }
        Ok(is_next)
    }

    fn sign(&mut self, sign: &str) -> Parsed<()> {
        if self.skip(Token::Sign(sign))? { Ok(()) } else { Err(self.expected(sign)) }
    }

    fn keyword(&mut self, name: &str) -> Parsed<()> {
        if self.skip(Token::Name(name))? { Ok(()) } else { Err(self.expected(name)) }
    }

    fn variable(&mut self) -> Parsed<&'a str> {
        match self.lexer.peek()? {
            Token::Variable(name) => {
                self.lexer.next()?;
                Ok(name)
            }
            _ => Err(self.expected("a variable")),
        }
    }

    fn expression(&mut self) -> Parsed<Term<'a>> {
        self.binary(PIPE, true)
    }

    /// Parses operators of at least this precedence. Values of objects end at a comma.
    fn binary(&mut self, lowest: u8, with_comma: bool) -> Parsed<Term<'a>> {
        let mut left = self.prefixed(with_comma)?;
        let mut comparison = None;
        while let Some((precedence, side, operator)) = operator(self.lexer.peek()?) {
            if precedence < lowest || precedence == COMMA && !with_comma {
                break;
            }
            // Comparisons and assignments do not associate.
            if side.is_none() && comparison == Some(precedence) {
                return Err(self.expected("another operator"));
            }
            comparison = side.is_none().then_some(precedence);
            self.lexer.next()?;
            let next = if side == Some(Side::Right) { precedence } else { precedence + 1 };
            let right = self.binary(next, with_comma)?;
            left = self.names.operation(left, operator, right);
        }
        Ok(left)
    }

    /// Parses a term with what can stand before it, such as `-` or `def`.
    fn prefixed(&mut self, with_comma: bool) -> Parsed<Term<'a>> {
        match self.lexer.peek()? {
            Token::Sign("-") => {
                self.lexer.next()?;
                Ok(Term::Neg(Box::new(self.binary(FACTOR, with_comma)?)))
            }
            Token::Name("def") => {
                let definition = self.definition()?;
                let body = self.binary(PIPE, with_comma)?;
                Ok(Term::Def(vec![definition], Box::new(body)))
            }
            Token::Name("label") => {
                self.lexer.next()?;
                let label = self.variable()?;
                self.sign("|")?;
                Ok(Term::Label(label, Box::new(self.binary(PIPE, with_comma)?)))
            }
            _ => {
                let term = self.term()?;
                if !self.skip(Token::Name("as"))? {
                    return Ok(term);
                }
                let patterns = self.patterns()?;
                self.sign("|")?;
                let body = self.binary(PIPE, with_comma)?;
                Ok(self.names.destructure(term, patterns, body))
            }
        }
    }

    fn definition(&mut self) -> Parsed<Def<&'a str>> {
        self.keyword("def")?;
        let name = match self.lexer.next()? {
            Token::Name(name) | Token::Format(name) if !name.contains("::") => name,
            _ => return Err(self.expected("a name")),
        };
        let mut args = Vec::new();
        if self.skip(Token::Sign("("))? {
            loop {
                match self.lexer.next()? {
                    Token::Name(name) | Token::Variable(name) => args.push(name),
                    _ => return Err(self.expected("a parameter")),
                }
                if !self.skip(Token::Sign(";"))? {
                    break;
                }
            }
            self.sign(")")?;
        }
        self.sign(":")?;
        let body = self.expression()?;
        self.sign(";")?;
        Ok(Def { name, args, body })
    }

    /// Parses a term with the paths behind it.
    fn term(&mut self) -> Parsed<Term<'a>> {
        let mut term = self.atom()?;
        let mut parts: Vec<(Part<Term<'a>>, Opt)> = Vec::new();
        loop {
            let part = match self.lexer.peek()? {
                Token::Field(name) => {
                    self.lexer.next()?;
                    Part::Index(text(name))
                }
                Token::Sign(".") => {
                    self.lexer.next()?;
                    match self.lexer.peek()? {
                        Token::Sign("\"") => Part::Index(self.string(None)?),
                        Token::Sign("[") => self.brackets()?,
                        _ => return Err(self.expected("a name")),
                    }
                }
                Token::Sign("[") => self.brackets()?,
                Token::Sign(sign @ ("?" | "?//")) => {
                    self.lexer.at += 1;
                    match parts.last_mut() {
                        Some(last) => last.1 = Opt::Optional,
                        None => term = Term::TryCatch(Box::new(term), None),
                    }
                    // `.a?//1` is `.a? // 1`.
                    if sign == "?//" {
                        break;
                    }
                    continue;
                }
                _ => break,
            };
            parts.push((part, Opt::Essential));
        }
        Ok(if parts.is_empty() { term } else { Term::Path(Box::new(term), Path(parts)) })
    }

    /// Parses an index, a range, or empty brackets.
    fn brackets(&mut self) -> Parsed<Part<Term<'a>>> {
        self.sign("[")?;
        if self.skip(Token::Sign("]"))? {
            return Ok(Part::Range(None, None));
        }
        let from =
            if self.next_equals(Token::Sign(":"))? { None } else { Some(self.expression()?) };
        if !self.skip(Token::Sign(":"))? {
            self.sign("]")?;
            return Ok(from.map_or(Part::Range(None, None), Part::Index));
        }
        let to = if self.next_equals(Token::Sign("]"))? { None } else { Some(self.expression()?) };
        self.sign("]")?;
        Ok(Part::Range(from, to))
    }

    fn atom(&mut self) -> Parsed<Term<'a>> {
        match self.lexer.peek()? {
            Token::Sign("\"") => return self.string(None),
            // The path is parsed behind the term.
            Token::Field(_) => return Ok(Term::Id),
            _ => {}
        }
        let start = self.lexer.at;
        match self.lexer.next()? {
            Token::Sign(".") if self.next_equals(Token::Sign("\""))? => {
                let name = self.string(None)?;
                Ok(Term::Path(Box::new(Term::Id), Path(vec![(Part::Index(name), Opt::Essential)])))
            }
            Token::Sign(".") => Ok(Term::Id),
            Token::Sign("..") => Ok(Term::Recurse),
            Token::Sign("(") => {
                let inner = self.expression()?;
                self.sign(")")?;
                Ok(inner)
            }
            Token::Sign("[") if self.skip(Token::Sign("]"))? => Ok(Term::Arr(None)),
            Token::Sign("[") => {
                let items = self.expression()?;
                self.sign("]")?;
                Ok(Term::Arr(Some(Box::new(items))))
            }
            Token::Sign("{") => self.object(),
            Token::Number(digits) => Ok(Term::Num(digits)),
            Token::Format(name) if self.next_equals(Token::Sign("\""))? => self.string(Some(name)),
            Token::Format(name) => Ok(Term::Call(name, Vec::new())),
            Token::Variable("$__loc__") => Ok(self.location(start)),
            Token::Variable("$ENV") => Ok(Term::Call("env", Vec::new())),
            Token::Variable(name) => Ok(Term::Var(name)),
            Token::Name("if") => self.condition(),
            Token::Name("try") => {
                let body = self.attempt()?;
                let catch = if self.skip(Token::Name("catch"))? {
                    Some(Box::new(self.attempt()?))
                } else {
                    None
                };
                Ok(Term::TryCatch(Box::new(body), catch))
            }
            Token::Name(kind @ ("reduce" | "foreach")) => self.fold(kind),
            Token::Name("break") => Ok(Term::Break(self.variable()?)),
            Token::Name(name) if !KEYWORDS.contains(&name) => {
                let mut arguments = Vec::new();
                if self.skip(Token::Sign("("))? {
                    arguments.push(self.expression()?);
                    while self.skip(Token::Sign(";"))? {
                        arguments.push(self.expression()?);
                    }
                    self.sign(")")?;
                }
                Ok(Term::Call(name, arguments))
            }
            _ => {
                self.lexer.at = start;
                Err(self.expected("a term"))
            }
        }
    }

    /// Parses what `try` and `catch` apply to.
    fn attempt(&mut self) -> Parsed<Term<'a>> {
        if self.skip(Token::Sign("-"))? {
            return Ok(Term::Neg(Box::new(self.term()?)));
        }
        self.term()
    }

    fn condition(&mut self) -> Parsed<Term<'a>> {
        let mut branches = Vec::new();
        loop {
            let condition = self.expression()?;
            self.keyword("then")?;
            branches.push((condition, self.expression()?));
            match self.lexer.next()? {
                Token::Name("elif") => {}
                Token::Name("else") => {
                    let otherwise = self.expression()?;
                    self.keyword("end")?;
                    return Ok(Term::IfThenElse(branches, Some(Box::new(otherwise))));
                }
                Token::Name("end") => return Ok(Term::IfThenElse(branches, None)),
                _ => return Err(self.expected("else or end")),
            }
        }
    }

    fn fold(&mut self, kind: &'a str) -> Parsed<Term<'a>> {
        let source = self.term()?;
        self.keyword("as")?;
        let patterns = self.patterns()?;
        self.sign("(")?;
        let mut arguments = vec![self.expression()?];
        while self.skip(Token::Sign(";"))? {
            arguments.push(self.expression()?);
        }
        self.sign(")")?;
        Ok(self.names.fold(kind, source, patterns, arguments))
    }

    fn object(&mut self) -> Parsed<Term<'a>> {
        let mut fields = Vec::new();
        while !self.skip(Token::Sign("}"))? {
            let mut has_value = false;
            let name = match self.lexer.peek()? {
                Token::Sign("(") => {
                    has_value = true;
                    self.parenthesized()?
                }
                _ => self.name()?,
            };
            has_value |= self.next_equals(Token::Sign(":"))?;
            let value = if has_value {
                self.sign(":")?;
                Some(self.binary(PIPE, false)?)
            } else {
                None
            };
            fields.push((name, value));
            if !self.skip(Token::Sign(","))? {
                self.sign("}")?;
                break;
            }
        }
        Ok(Term::Obj(fields))
    }

    fn parenthesized(&mut self) -> Parsed<Term<'a>> {
        self.sign("(")?;
        let inner = self.expression()?;
        self.sign(")")?;
        Ok(inner)
    }

    /// Parses the name of a field in an object or a pattern.
    fn name(&mut self) -> Parsed<Term<'a>> {
        match self.lexer.peek()? {
            Token::Sign("\"") => return self.string(None),
            Token::Name(name) if !name.contains("::") => {
                self.lexer.next()?;
                return Ok(text(name));
            }
            Token::Variable(name) => {
                self.lexer.next()?;
                return Ok(Term::Var(name));
            }
            Token::Format(format) => {
                self.lexer.next()?;
                if self.next_equals(Token::Sign("\""))? {
                    return self.string(Some(format));
                }
            }
            _ => {}
        }
        Err(self.expected("a name"))
    }

    /// Parses a string, which can contain expressions.
    fn string(&mut self, format: Option<&'a str>) -> Parsed<Term<'a>> {
        self.sign("\"")?;
        let mut parts = Vec::new();
        loop {
            let rest = self.lexer.rest();
            let Some(end) = rest.find(['"', '\\']) else {
                self.lexer.at = self.lexer.text.len();
                return Err(self.expected("a closing quote"));
            };
            if 0 < end {
                parts.push(StrPart::Str(&rest[..end]));
            }
            self.lexer.at += end + 1;
            if rest[end..].starts_with('"') {
                return Ok(self.names.string(format, parts));
            }
            if self.lexer.rest().starts_with('(') {
                parts.push(StrPart::Term(self.parenthesized()?));
            } else {
                parts.push(StrPart::Char(self.escape()?));
            }
        }
    }

    /// Reads the escape sequence behind a backslash.
    fn escape(&mut self) -> Parsed<char> {
        let rest = self.lexer.rest();
        let plain = match rest.bytes().next() {
            Some(b'"') => '"',
            Some(b'\\') => '\\',
            Some(b'/') => '/',
            Some(b'b') => '\u{8}',
            Some(b'f') => '\u{c}',
            Some(b'n') => '\n',
            Some(b'r') => '\r',
            Some(b't') => '\t',
            Some(b'u') => return self.code_point(),
            _ => return Err(self.expected("an escape sequence")),
        };
        self.lexer.at += 1;
        Ok(plain)
    }

    /// Reads `u` and four hexadecimal digits, or two of them that encode one character. Half of a pair becomes U+FFFD.
    fn code_point(&mut self) -> Parsed<char> {
        let unit = |text: &str| {
            let digits = text.strip_prefix('u')?.get(..4)?;
            let is_hex = digits.bytes().all(|it| it.is_ascii_hexdigit());
            if is_hex { u16::from_str_radix(digits, 16).ok() } else { None }
        };
        let rest = self.lexer.rest();
        let Some(first) = unit(rest) else {
            return Err(self.expected("an escape sequence"));
        };
        self.lexer.at += 5;
        let second = rest[5..].strip_prefix('\\').and_then(unit);
        if let Some(second) = second
            && let Some(Ok(character)) = char::decode_utf16([first, second]).next()
            && 0xFFFF < u32::from(character)
        {
            self.lexer.at += 6;
            return Ok(character);
        }
        Ok(char::from_u32(u32::from(first)).unwrap_or(char::REPLACEMENT_CHARACTER))
    }

    /// Returns the value of `$__loc__`.
    fn location(&self, at: usize) -> Term<'a> {
        let line = self.lexer.text[..at].bytes().filter(|it| *it == b'\n').count() + 1;
        let line = Term::Num(self.names.texts.alloc(line.to_string()));
        Term::Obj(vec![(text("file"), Some(text("<top-level>"))), (text("line"), Some(line))])
    }

    fn patterns(&mut self) -> Parsed<Vec<Pattern<&'a str>>> {
        let mut patterns = vec![self.pattern()?];
        while self.skip(Token::Sign("?//"))? {
            patterns.push(self.pattern()?);
        }
        Ok(patterns)
    }

    fn pattern(&mut self) -> Parsed<Pattern<&'a str>> {
        if self.skip(Token::Sign("["))? {
            let mut items = vec![self.pattern()?];
            while self.skip(Token::Sign(","))? {
                items.push(self.pattern()?);
            }
            self.sign("]")?;
            return Ok(Pattern::Arr(items));
        }
        if !self.skip(Token::Sign("{"))? {
            return self.variable().map(Pattern::Var);
        }
        let mut fields = Vec::new();
        loop {
            let name = match self.lexer.peek()? {
                Token::Sign("(") => self.parenthesized()?,
                _ => self.name()?,
            };
            if let Term::Var(variable) = name {
                // `$a: PATTERN` binds the variable, too.
                fields.push((text(&variable[1..]), Pattern::Var(variable)));
                if self.skip(Token::Sign(":"))? {
                    fields.push((text(&variable[1..]), self.pattern()?));
                }
            } else {
                self.sign(":")?;
                fields.push((name, self.pattern()?));
            }
            if !self.skip(Token::Sign(","))? {
                self.sign("}")?;
                return Ok(Pattern::Obj(fields));
            }
        }
    }
}

/// Returns the precedence of an operator, the side to which it associates, and its meaning.
fn operator<'a>(token: Token<'_>) -> Option<(u8, Option<Side>, Operator<'a>)> {
    use Side::{Left, Right};
    let sign = match token {
        Token::Sign(sign) | Token::Name(sign) => sign,
        _ => return None,
    };
    Some(match sign {
        "|" => (PIPE, Some(Right), BinaryOp::Pipe(None)),
        "," => (COMMA, Some(Left), BinaryOp::Comma),
        "//" => (2, Some(Right), BinaryOp::Alt),
        "=" => (3, None, BinaryOp::Assign),
        "|=" => (3, None, BinaryOp::Update),
        "+=" => (3, None, BinaryOp::UpdateMath(Math::Add)),
        "-=" => (3, None, BinaryOp::UpdateMath(Math::Sub)),
        "*=" => (3, None, BinaryOp::UpdateMath(Math::Mul)),
        "/=" => (3, None, BinaryOp::UpdateMath(Math::Div)),
        "%=" => (3, None, BinaryOp::UpdateMath(Math::Rem)),
        "//=" => (3, None, BinaryOp::UpdateAlt),
        "or" => (4, Some(Left), BinaryOp::Or),
        "and" => (5, Some(Left), BinaryOp::And),
        "==" => (6, None, BinaryOp::Cmp(Cmp::Eq)),
        "!=" => (6, None, BinaryOp::Cmp(Cmp::Ne)),
        "<" => (6, None, BinaryOp::Cmp(Cmp::Lt)),
        "<=" => (6, None, BinaryOp::Cmp(Cmp::Le)),
        ">" => (6, None, BinaryOp::Cmp(Cmp::Gt)),
        ">=" => (6, None, BinaryOp::Cmp(Cmp::Ge)),
        "+" => (7, Some(Left), BinaryOp::Math(Math::Add)),
        "-" => (7, Some(Left), BinaryOp::Math(Math::Sub)),
        "*" => (FACTOR, Some(Left), BinaryOp::Math(Math::Mul)),
        "/" => (FACTOR, Some(Left), BinaryOp::Math(Math::Div)),
        "%" => (FACTOR, Some(Left), BinaryOp::Math(Math::Rem)),
        _ => return None,
    })
}
