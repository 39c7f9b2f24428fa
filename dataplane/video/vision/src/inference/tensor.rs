//! Reads the tensors of a response.

use half::f16;
use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, SeqAccess, Visitor};

use super::error::InferenceError;
use super::metadata::{or_default, parse};

/// An output of a model, with its elements as numbers.
#[derive(Clone, Debug)]
pub struct Tensor {
    pub name: String,
    pub shape: Vec<usize>,
    pub values: Vec<f32>,
}

impl Tensor {
    /// The part for one picture of a batch.
    pub(super) fn of_picture(&self, at: usize, pictures: usize) -> Result<Tensor, InferenceError> {
        let Some((_, rest)) = self.shape.split_first().filter(|(first, _)| **first == pictures)
        else {
            let Tensor { name, shape, .. } = self;
            let what = format!(
                "output {name:?} has the shape {shape:?} for {pictures} pictures; remove batchSize"
            );
            return Err(InferenceError::settings("batchSize", what));
        };
        let length = self.values.len() / pictures;
        let values = self.values[at * length..][..length].to_vec();
        Ok(Tensor { name: self.name.clone(), shape: [&[1], rest].concat(), values })
    }
}

#[derive(Deserialize)]
struct Response {
    outputs: Vec<Output>,
}

#[derive(Deserialize)]
struct Output {
    name: String,
    datatype: String,
    shape: Vec<usize>,
    #[serde(default, deserialize_with = "or_default")]
    parameters: Parameters,
    #[serde(default, deserialize_with = "or_default")]
    data: Numbers,
}

#[derive(Default, Deserialize)]
struct Parameters {
    binary_data_size: Option<usize>,
}

/// Reads all tensors of a response. `json_length` is its header `Inference-Header-Content-Length`.
///
/// # Errors
/// The server reports an error, or the response is damaged.
pub fn read_tensors(
    json_length: Option<usize>,
    body: &[u8],
) -> Result<Vec<Tensor>, InferenceError> {
    let (json, mut bytes) = body
        .split_at_checked(json_length.unwrap_or(body.len()))
        .ok_or_else(|| InferenceError::response("it is shorter than its header says"))?;
    let response: Response = parse(json)?;
    let mut tensors = Vec::new();
    for output in response.outputs {
        let error =
            |what: &str| InferenceError::Response(format!("output {:?} {what}", output.name));
        let count = output.shape.iter().try_fold(1_usize, |count, it| count.checked_mul(*it));
        let count = count.ok_or_else(|| error("has an impossible shape"))?;
        let values = match output.parameters.binary_data_size {
            None => output.data.0,
            Some(size) => {
                let (own, rest) =
                    bytes.split_at_checked(size).ok_or_else(|| error("is incomplete"))?;
                bytes = rest;
                decode(&output.datatype, own)
                    .ok_or_else(|| error(&format!("has the type {}", output.datatype)))?
            }
        };
        if values.len() != count {
            let what = format!("has {} elements; its shape needs {count}", values.len());
            return Err(error(&what));
        }
        tensors.push(Tensor { name: output.name, shape: output.shape, values });
    }
    Ok(tensors)
}

/// Converts little-endian elements. `None` if the type is unknown or has no numbers.
fn decode(datatype: &str, bytes: &[u8]) -> Option<Vec<f32>> {
    fn all<const N: usize>(bytes: &[u8], convert: fn([u8; N]) -> f32) -> Vec<f32> {
        let (elements, _) = bytes.as_chunks::<N>();
        elements.iter().map(|element| convert(*element)).collect()
    }
    Some(match datatype {
        "FP32" => all(bytes, f32::from_le_bytes),
        "FP16" => all(bytes, |it| f16::from_le_bytes(it).to_f32()),
        "FP64" => all(bytes, |it| f64::from_le_bytes(it) as f32),
        "INT64" => all(bytes, |it| i64::from_le_bytes(it) as f32),
        "UINT64" => all(bytes, |it| u64::from_le_bytes(it) as f32),
        "INT32" => all(bytes, |it| i32::from_le_bytes(it) as f32),
        "UINT32" => all(bytes, |it| u32::from_le_bytes(it) as f32),
        "INT16" => all(bytes, |it| f32::from(i16::from_le_bytes(it))),
        "UINT16" => all(bytes, |it| f32::from(u16::from_le_bytes(it))),
        "INT8" => all(bytes, |it| f32::from(i8::from_le_bytes(it))),
        "UINT8" | "BOOL" => all(bytes, |it| f32::from(u8::from_le_bytes(it))),
        _ => return None,
    })
}

/// A list of numbers. Lists in lists are joined, because servers can write the dimensions of a tensor so.
#[derive(Default)]
struct Numbers(Vec<f32>);

impl<'de> Deserialize<'de> for Numbers {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Numbers, D::Error> {
        let mut numbers = Vec::new();
        Items(&mut numbers).deserialize(deserializer)?;
        Ok(Numbers(numbers))
    }
}

/// Adds a number, or the numbers of a list.
struct Items<'a>(&'a mut Vec<f32>);

impl<'de> DeserializeSeed<'de> for Items<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Items<'_> {
    type Value = ();

    fn expecting(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        formatter.write_str("numbers")
    }

    fn visit_f64<E>(self, number: f64) -> Result<(), E> {
        self.0.push(number as f32);
        Ok(())
    }

    fn visit_u64<E>(self, number: u64) -> Result<(), E> {
        self.0.push(number as f32);
        Ok(())
    }

    fn visit_i64<E>(self, number: i64) -> Result<(), E> {
        self.0.push(number as f32);
        Ok(())
    }

    fn visit_bool<E>(self, is_true: bool) -> Result<(), E> {
        self.0.push(f32::from(u8::from(is_true)));
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        while list.next_element_seed(Items(self.0))?.is_some() {}
        Ok(())
    }
}
