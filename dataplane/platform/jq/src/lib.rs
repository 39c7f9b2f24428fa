//! jq programs: compiled once, run on one record at a time, and stopped when they exceed a limit.
//!
//! The interpreter has no limits of its own, but it calls [`Limits`] for each term that it evaluates. There the
//! terms are counted, and an evaluation is ended by unwinding, so both `def f: f; f` and `def f: [f]; f` end.
//! `range`, which generates values without evaluating terms, is replaced. Results depend only on the record, so that
//! a repeated delivery is the same: `now` is the time when the record arrived, and there is no environment. `halt`
//! does not exist, because it would end the process.
//!
//! Programs have the grammar and the functions of jq 1.6, which AWS uses: [`parser`] and [`terms`] translate them
//! for the interpreter, and `language.jq` contains the functions that are not native.
//!
//! A single step can be expensive, as in `"x" * .count`. Therefore the values have their own type, too
//! ([`Value`]): their memory, their depth and the work of traversing them are limited.
//!
//! Time is limited less precisely. A value that is generated deep in a recursion passes through all of its
//! levels, and a regular expression with the flag `g` can read the rest of the text for each match. Both can
//! take longer than the time that is counted for them, in the worst case a minute.

use std::fmt::{self, Write as _};
use std::num::NonZeroUsize;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::{io, thread};

use jaq_core::data::HasLut;
use jaq_core::load::parse::Def;
use jaq_core::load::{Arena, File, Loader};
use jaq_core::{Compiler, Ctx, DataT, Exn, Filter, Lut, Vars};
use jaq_json::{Val, read};
use json_scanner::Nesting;
use model::UnixMillis;

use self::meter::Stopped;
use self::value::NUMBER_BYTES_MAX;

mod errors;
mod formats;
mod functions;
mod json;
mod lexer;
mod meter;
mod number;
mod parser;
mod pattern;
mod strings;
mod terms;
mod time;
mod value;

pub use jaq_json::Num;
pub use json::{Out, write_record};
pub use number::number_text;
pub use value::Value;

/// The maximum number of terms that a program evaluates for one record. This takes about a tenth of a second.
const STEPS_MAX: usize = 1_000_000;
/// One more term is allowed for this number of bytes in the record, so that programs can traverse large records.
const BYTES_PER_STEP: usize = 2;
/// The maximum nesting of a record, as in jq 1.6.
const DEPTH_MAX: usize = 256;
/// The limit for these additional terms. The memory of the interpreter itself is not counted: it needs up to
/// about 500 bytes for a step, and may free them by recursion.
const STEPS_FOR_BYTES_MAX: usize = 500_000;
/// The maximum number of values in a record, including names. Their memory is not counted while the record is
/// parsed.
const VALUES_MAX: usize = 1 << 20;
/// The maximum number of tokens in a program. Each token can be nested one level deeper than the previous one,
/// and the parser is recursive: a chain of 65,536 minus signs would overflow the stack.
const PROGRAM_WORDS_MAX: usize = 16_384;
/// The maximum length of error messages, which may quote the record.
const MESSAGE_BYTES_MAX: usize = 400;

/// The interpreter's data can be nested as deeply as the number of steps, and is freed by recursion. A step
/// needs less than 300 bytes of the stack, or about 600 bytes without optimization. The system provides only the
/// pages that are used.
const STACK_BYTES: usize = if cfg!(debug_assertions) { 2 << 30 } else { 1 << 30 };

/// The functions that are written in jq.
const LANGUAGE: &str = include_str!("language.jq");
/// The name of the program among them.
const PROGRAM: &str = "unguarded_program";

/// The mark at the beginning of files from Windows. Like jq 1.6, readers of JSON skip it at the start of a record.
pub const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The system cannot start a thread for a program. Nothing was processed, and a later attempt may succeed.
#[derive(Debug, thiserror::Error)]
#[error("starting a thread for jq failed")]
pub struct StartError(#[source] io::Error);

/// A compiled program.
pub struct Program {
    filter: Filter<Language>,
    /// The limits of steps and memory are divided by this number.
    limits_divisor: usize,
}

/// The settings of the interpreter: the type of values, and [`Limits`] as its context.
struct Language;

/// A native function: its name, its parameters, and how it runs.
type Function = jaq_core::native::Filter<jaq_core::RunPtr<Language>>;

impl DataT for Language {
    type V<'a> = Value;
    type Data<'a> = &'a Limits<'a>;
}

/// The context of the interpreter, which calls it for each term.
struct Limits<'a>(&'a Lut<Language>);

impl<'a> HasLut<'a, Language> for &'a Limits<'a> {
    fn lut(&self) -> &'a Lut<Language> {
        meter::step();
        self.0
    }
}

/// Runs `work` on a thread with a large stack. All methods of [`Program`] need such a thread.
///
/// # Errors
/// The system cannot start a thread. Nothing was run.
pub fn on_deep_stack<T: Send>(work: impl FnOnce() -> T + Send) -> Result<T, StartError> {
    thread::scope(|scope| {
        let thread = thread::Builder::new()
            .name("jq".to_owned())
            .stack_size(STACK_BYTES)
            .spawn_scoped(scope, work)
            .map_err(StartError)?;
        thread.join().map_or_else(|panic| resume_unwind(panic), Ok)
    })
}

impl Program {
    /// # Errors
    /// The program is invalid, or the system cannot start a thread for compiling it.
    pub fn new(text: &str) -> Result<Program, String> {
        if text.contains(functions::UNGUARDED) {
            return Err(format!("contains {}, which programs cannot use", functions::UNGUARDED));
        }
        if PROGRAM_WORDS_MAX < count_words(text) {
            return Err(format!("has more than {PROGRAM_WORDS_MAX} words and signs"));
        }
        let filter = on_deep_stack(|| compile(text)).map_err(|error| error.to_string())??;
        Ok(Program { filter, limits_divisor: 1 })
    }

    /// Lowers the limits of steps and memory, for a process that has other work.
    pub fn divide_limits(&mut self, divisor: NonZeroUsize) {
        self.limits_divisor = divisor.get();
    }

    /// Runs the program on a record, which is a single JSON value, and passes its results to `each`. `arrival` is the
    /// value of `now`.
    ///
    /// # Errors
    /// A sentence from the parser, the program, or `each`.
    pub fn run(
        &self,
        data: &[u8],
        arrival: UnixMillis,
        each: impl FnMut(Value) -> Result<(), String>,
    ) -> Result<(), String> {
        let input = parse(data)?;
        functions::set_now(arrival);
        let steps = STEPS_MAX + (data.len() / BYTES_PER_STEP).min(STEPS_FOR_BYTES_MAX);
        meter::start(steps / self.limits_divisor, meter::MEMORY_BYTES_MAX / self.limits_divisor);
        let run = AssertUnwindSafe(|| self.evaluate(Value::take(input), each));
        catch_unwind(run).unwrap_or_else(|panic| match panic.downcast::<Stopped>() {
            Ok(stopped) => Err(stopped.0.to_owned()),
            // Some programs violate assertions of the interpreter.
            Err(_) => Err("the program cannot be run on this record".to_owned()),
        })
    }

    fn evaluate(
        &self,
        input: Value,
        mut each: impl FnMut(Value) -> Result<(), String>,
    ) -> Result<(), String> {
        let limits = Limits(&self.filter.lut);
        let context = Ctx::<Language>::new(&limits, Vars::new([]));
        for output in self.filter.id.run((context, input)) {
            match output.map_err(Exn::get_err) {
                Ok(value) => each(value)?,
                Err(Ok(error)) => return Err(short(&error)),
                Err(Err(_)) => return Err("break outside of its label".to_owned()),
            }
        }
        Ok(())
    }
}

/// Parses a single JSON value.
fn parse(data: &[u8]) -> Result<Val, String> {
    let data = data.strip_prefix(BYTE_ORDER_MARK).unwrap_or(data);
    check(data)?;
    read::parse_single(data).map_err(|error| format!("the record is not one JSON value: {error}"))
}

/// Checks the limits before the interpreter's recursive parser reads `data`.
fn check(data: &[u8]) -> Result<(), String> {
    let mut nesting = Nesting::default();
    let mut values = 0_usize;
    let mut number_bytes = 0;
    let mut bytes = data.iter();
    while let Some(byte) = bytes.next() {
        nesting.push(*byte);
        if nesting.is_in_string {
            continue;
        }
        number_bytes = if byte.is_ascii_digit() { number_bytes + 1 } else { 0 };
        if NUMBER_BYTES_MAX < number_bytes {
            return Err(format!("a number of more than {NUMBER_BYTES_MAX} digits"));
        }
        match byte {
            // The interpreter's parser skips comments.
            b'#' => {
                bytes.find(|byte| **byte == b'\n');
            }
            b'[' | b'{' | b',' | b':' => values += 1,
            _ => {}
        }
        if VALUES_MAX < values {
            return Err(format!("JSON of more than {VALUES_MAX} values"));
        }
        if DEPTH_MAX < nesting.depth {
            return Err(format!("JSON that is nested deeper than {DEPTH_MAX} levels"));
        }
    }
    Ok(())
}

/// Returns an upper bound for the number of tokens.
fn count_words(text: &str) -> usize {
    let is_word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    let mut in_word = false;
    let begins = |byte: &u8| {
        let was_in_word = std::mem::replace(&mut in_word, is_word(*byte));
        !(byte.is_ascii_whitespace() || in_word && was_in_word)
    };
    text.as_bytes().iter().copied().filter(begins).count()
}

fn compile(text: &str) -> Result<Filter<Language>, String> {
    let arena = Arena::default();
    let mut definitions = parser::parse_definitions(LANGUAGE, &arena)?;
    let body = parser::parse(text, &arena)?;
    definitions.push(Def { name: PROGRAM, args: Vec::new(), body });
    let modules = Loader::new(definitions)
        .load(&arena, File { code: PROGRAM, path: () })
        .map_err(|_| "the program cannot be read".to_owned())?;
    let compiler = Compiler::default().with_funs(functions::all());
    compiler.compile(modules).map_err(|errors| {
        let mut undefined = errors.iter().flat_map(|(_, errors)| errors);
        match undefined.next() {
            Some((name, kind)) => format!("undefined {}: {}", kind.as_str(), short(name)),
            None => "the program does not compile".to_owned(),
        }
    })
}

/// Returns the beginning of a value's text.
fn short(value: &impl fmt::Display) -> String {
    struct Short(String);
    impl fmt::Write for Short {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            let room = MESSAGE_BYTES_MAX - self.0.len();
            let end = text.floor_char_boundary(room.min(text.len()));
            self.0.push_str(&text[..end]);
            if end < text.len() { Err(fmt::Error) } else { Ok(()) }
        }
    }
    let mut out = Short(String::new());
    if write!(out, "{value}").is_err() {
        out.0.push_str("...");
    }
    out.0
}

#[cfg(test)]
mod tests;
