//! A running query: a tree of operators, of which each passes its rows to the next one at once.

use std::iter::successors;

use super::memory::{MeasuredOperator, MemoryBudget};
use crate::operator::distinct::Distinct;
use crate::operator::forest::Forest;
use crate::operator::group::{GroupAll, GroupBy};
use crate::operator::hotspots::Hotspots;
use crate::operator::in_order::InOrder;
use crate::operator::items::Items;
use crate::operator::join::Join;
use crate::operator::lookup::Lookup;
use crate::operator::merge::Merge;
use crate::operator::over::Over;
use crate::operator::pattern::Matcher;
use crate::operator::project::{Filter, Project};
use crate::operator::reorder::Reorder;
use crate::operator::running_group::RunningGroups;
use crate::operator::same_time::SameTime;
use crate::operator::session::Sessions;
use crate::operator::sort::Sort;
use crate::operator::stagger::Stagger;
use crate::operator::temporal_join::TemporalJoin;
use crate::operator::top_rows::TopRows;
use crate::operator::watermark::{HoldBack, Watermark};
use crate::operator::window_group::GroupWindows;
use crate::operator::windows::AssignWindows;
use crate::operator::{Operator, Output, RowFault};
use crate::plan::{Plan, PlannedPump};
use crate::rows::{BATCH, Rows};
use crate::state::{RowQueue, StatePart, StateResult, StateStorage};

pub(super) struct Pump {
    pub(super) name: String,
    pub(super) target: usize,
    /// The position of this pump among those that write to the target.
    pub(super) writer: usize,
    /// An operator comes after the one that receives its output.
    operators: Vec<RunningOperator>,
    /// The operators that read a stream directly, with that stream.
    readers: Vec<(usize, OperatorInput)>,
    pub(super) bound: i64,
}

struct RunningOperator {
    measured: MeasuredOperator,
    /// The operator that receives the output, or `None` for the last one.
    next: Option<OperatorInput>,
}

/// An input of an operator.
#[derive(Clone, Copy)]
struct OperatorInput {
    operator: usize,
    /// The number of the input.
    number: usize,
}

/// The rows of the reference tables.
pub(super) struct Tables<'a> {
    pub(super) rows: &'a [Rows],
    /// The position of the first one among the relations.
    pub(super) first: usize,
}

impl Pump {
    pub(super) fn new(
        planned: &PlannedPump,
        writer: usize,
        tables: &Tables<'_>,
        storage: &StateStorage,
    ) -> Result<Pump, String> {
        let (name, target) = (planned.name.clone(), planned.target);
        let mut pump = Pump {
            name,
            target,
            writer,
            operators: Vec::new(),
            readers: Vec::new(),
            bound: i64::MIN,
        };
        pump.add(&planned.plan, None, tables, storage)?;
        Ok(pump)
    }

    /// Creates the operators of a plan, whose output goes to `next`.
    fn add(
        &mut self,
        plan: &Plan,
        next: Option<OperatorInput>,
        tables: &Tables<'_>,
        storage: &StateStorage,
    ) -> Result<(), String> {
        let operator: Box<dyn Operator> = match plan {
            Plan::Relation(stream) => {
                self.readers.push((*stream, next.expect("a pump has at least one operator")));
                return Ok(());
            }
            Plan::Filter { condition, .. } => Box::new(Filter(condition.clone())),
            Plan::Project { input, columns, time } => {
                let keeps_peers = matches!(**input, Plan::InOrder { keeps_peers: true, .. });
                let peers_bytes_max = keeps_peers.then_some(storage.memory_bytes_max / 2);
                Box::new(Project::new(columns, time.as_ref(), input.held_for(), peers_bytes_max))
            }
            Plan::Group { keys, time_column, calls, .. } => {
                Box::new(GroupBy::new(keys, *time_column, calls, storage))
            }
            Plan::GroupAll { keys, calls, .. } => Box::new(GroupAll::new(keys, calls, storage)),
            Plan::Stagger { keys, length, calls, .. } => {
                Box::new(Stagger::new(keys, *length, calls, storage))
            }
            Plan::Over { frames, calls, .. } => Box::new(Over::new(frames, calls, storage)),
            Plan::Sort { time_key, keys, .. } => Box::new(Sort::new(time_key, keys, storage)),
            Plan::Reorder { time, delay, .. } => Box::new(Reorder::new(time, *delay, storage)),
            Plan::Distinct { columns, time, .. } => Box::new(Distinct::new(columns, time, storage)),
            Plan::Join { sides, condition, results, .. } => {
                Box::new(Join::new(sides, condition.as_ref(), *results, storage))
            }
            Plan::Lookup { table, keys, table_keys, condition, is_outer, .. } => {
                let table = tables.rows.get(table - tables.first);
                let table = table.ok_or("the rows of a reference table are missing")?;
                Box::new(Lookup::new(keys, table_keys, table, condition.as_ref(), *is_outer))
            }
            Plan::Union(inputs) => Box::new(Merge::new(inputs.len(), storage)),
            Plan::Forest { settings, .. } => Box::new(Forest::new(settings, storage)?),
            Plan::Hotspots { settings, .. } => Box::new(Hotspots::new(settings)),
            Plan::Rank { ranking, .. } => Box::new(SameTime::new(ranking.clone(), storage)),
            Plan::Items { item, length, result, .. } => {
                Box::new(Items::new(item, *length, *result, storage))
            }
            Plan::Watermark { settings, .. } => Box::new(Watermark::new(settings)),
            Plan::HoldBack { by, .. } => Box::new(HoldBack(*by)),
            Plan::InOrder { time, late, keeps_peers, .. } => {
                Box::new(InOrder::new(time, late.as_ref(), *keeps_peers, storage))
            }
            Plan::Windows { time, windows, needed, .. } => {
                Box::new(AssignWindows::new(time, windows.clone(), needed.clone()))
            }
            Plan::Shift { shift, .. } => Box::new(shift.clone()),
            Plan::GroupWindows { settings, .. } => Box::new(GroupWindows::new(settings, storage)),
            Plan::Sessions { settings, .. } => Box::new(Sessions::new(settings, storage)),
            Plan::Matches { pattern, .. } => Box::new(Matcher::new(pattern, storage)),
            Plan::RunningGroups { keys, calls, ttl_millis, .. } => {
                Box::new(RunningGroups::new(keys, calls, *ttl_millis, storage))
            }
            Plan::TopRows { settings, .. } => Box::new(TopRows::new(settings, storage)),
            Plan::Unnest { unnest, .. } => Box::new(unnest.clone()),
            Plan::TemporalJoin { settings, .. } => Box::new(TemporalJoin::new(settings, storage)),
            Plan::Number { numbering, .. } => Box::new(SameTime::new(numbering.clone(), storage)),
        };
        self.operators.push(RunningOperator { measured: MeasuredOperator::new(operator), next });
        let operator = self.operators.len() - 1;
        let mut inputs = plan.inputs().into_iter().zip(0..);
        inputs.try_for_each(|(plan, number)| {
            self.add(plan, Some(OperatorInput { operator, number }), tables, storage)
        })
    }

    pub(super) fn operators(&mut self) -> impl Iterator<Item = &mut MeasuredOperator> {
        self.operators.iter_mut().map(|running| &mut running.measured)
    }

    pub(super) fn watermark(&self) -> Option<i64> {
        self.operators.iter().filter_map(|running| running.measured.operator.watermark()).min()
    }

    pub(super) fn reads(&self, stream: usize) -> bool {
        self.readers.iter().any(|(read, _)| *read == stream)
    }

    /// Lowers `quiet_millis` for the operators that a moving bound of a stream reaches. True if it also moves that of the pump.
    pub(super) fn follow_bound(&self, stream: usize, quiet_millis: &mut i64) -> bool {
        let mut is_moved = false;
        for (_, input) in self.readers.iter().filter(|(read, _)| *read == stream) {
            let after = |it: &&RunningOperator| Some(&self.operators[it.next?.operator]);
            is_moved |= successors(Some(&self.operators[input.operator]), after).all(|it| {
                *quiet_millis = it.measured.quiet_millis().min(*quiet_millis);
                it.measured.operator.follows_input()
            });
        }
        is_moved
    }

    /// Processes rows of a stream, and its bound.
    pub(super) fn read(
        &mut self,
        (stream, rows, bound): (usize, &mut RowQueue, i64),
        memory: &mut MemoryBudget,
        end: &mut dyn PumpOutput,
    ) -> StateResult {
        let inputs =
            self.readers.iter().filter(|(read, _)| *read == stream).map(|(_, input)| *input);
        let mut chain =
            Chain { operators: &mut self.operators, next: None, state_bytes: &mut 0, memory, end };
        // A stream can be read several times, and then all readers have its rows before the first has its bound.
        for input in inputs.clone() {
            chain.next = Some(input);
            rows.for_each(|rows| rows.chunks(BATCH).try_for_each(|rows| chain.receive(rows)))?;
        }
        for input in inputs {
            let (mut next, mut bound) = (Some(input), bound);
            while let Some(input) = next {
                chain.operators[input.operator].measured.bound = bound;
                bound =
                    chain.run(input, |operator, out| operator.advance(input.number, bound, out))?;
                next = chain.operators[input.operator].next;
            }
            self.bound = bound;
        }
        Ok(())
    }
}

/// Receives the results of a pump.
pub(super) trait PumpOutput {
    fn write(&mut self, rows: Rows, memory: &mut MemoryBudget) -> StateResult;
    fn report(&mut self, fault: RowFault);
}

/// The operators after the one that is running.
struct Chain<'a> {
    operators: &'a mut [RunningOperator],
    next: Option<OperatorInput>,
    /// The size of the running operator's state when it was last measured.
    state_bytes: &'a mut usize,
    memory: &'a mut MemoryBudget,
    end: &'a mut dyn PumpOutput,
}

impl Chain<'_> {
    fn run<T>(
        &mut self,
        input: OperatorInput,
        call: impl FnOnce(&mut dyn Operator, &mut dyn Output) -> StateResult<T>,
    ) -> StateResult<T> {
        let (operators, rest) = self.operators.split_at_mut(input.operator);
        let RunningOperator { measured: MeasuredOperator { operator, bytes, .. }, next } =
            &mut rest[0];
        let mut out = Chain {
            operators,
            next: *next,
            state_bytes: bytes,
            memory: self.memory,
            end: self.end,
        };
        let result = call(&mut **operator, &mut out)?;
        out.limit_memory(&mut operator.state()).map(|()| result)
    }
}

impl Output for Chain<'_> {
    fn receive(&mut self, rows: Rows) -> StateResult {
        match self.next {
            Some(input) => self.run(input, |operator, out| operator.push(input.number, rows, out)),
            None => self.end.write(rows, self.memory),
        }
    }

    fn report(&mut self, fault: RowFault) {
        self.end.report(fault);
    }

    fn limit_memory(&mut self, state: &mut [&mut dyn StatePart]) -> StateResult {
        self.memory.spill_if_exceeded(state, self.state_bytes)
    }
}
