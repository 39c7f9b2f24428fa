//! The operators of planned queries.

use arrow_schema::SortOptions;

use crate::aggregate::AggregateCall;
use crate::expression::Expression;
use crate::operator::forest::ForestSettings;
use crate::operator::hotspots::HotspotSettings;
use crate::operator::in_order::LateRows;
use crate::operator::items::ItemsResult;
use crate::operator::join::{JoinResults, JoinSide};
use crate::operator::local_time::TimeShift;
use crate::operator::number::Numbering;
use crate::operator::over::{Frame, WindowCall};
use crate::operator::pattern::RowPattern;
use crate::operator::rank::Ranking;
use crate::operator::session::SessionSettings;
use crate::operator::temporal_join::TemporalSettings;
use crate::operator::top_rows::TopSettings;
use crate::operator::unnest::Unnest;
use crate::operator::watermark::WatermarkSettings;
use crate::operator::window_group::WindowGroups;
use crate::operator::windows::Windows;

/// The operators of a query, and their inputs.
#[derive(Debug)]
pub(crate) enum Plan {
    Relation(usize),
    Filter {
        input: Box<Plan>,
        condition: Expression,
    },
    Project {
        input: Box<Plan>,
        columns: Vec<Expression>,
        time: Option<Expression>,
    },
    Group {
        input: Box<Plan>,
        keys: Vec<Expression>,
        time_column: usize,
        calls: Vec<AggregateCall>,
    },
    /// Returns its groups at the end of the input.
    GroupAll {
        input: Box<Plan>,
        keys: Vec<Expression>,
        calls: Vec<AggregateCall>,
    },
    Stagger {
        input: Box<Plan>,
        keys: Vec<Expression>,
        length: i64,
        calls: Vec<AggregateCall>,
    },
    Over {
        input: Box<Plan>,
        frames: Vec<Frame>,
        calls: Vec<WindowCall>,
    },
    Sort {
        input: Box<Plan>,
        time_key: Expression,
        keys: Vec<(Expression, SortOptions)>,
    },
    /// Puts rows in the order of a time that they can have this much too late.
    Reorder {
        input: Box<Plan>,
        time: Expression,
        delay: i64,
    },
    Distinct {
        input: Box<Plan>,
        columns: Vec<Expression>,
        time: Expression,
    },
    Join {
        inputs: Box<[Plan; 2]>,
        sides: [JoinSide; 2],
        condition: Option<Expression>,
        results: JoinResults,
    },
    Lookup {
        input: Box<Plan>,
        /// The position of the table among the relations.
        table: usize,
        keys: Vec<Expression>,
        table_keys: Vec<Expression>,
        condition: Option<Expression>,
        is_outer: bool,
    },
    Union(Vec<Plan>),
    Forest {
        input: Box<Plan>,
        settings: ForestSettings,
    },
    Hotspots {
        input: Box<Plan>,
        settings: HotspotSettings,
    },
    Rank {
        input: Box<Plan>,
        ranking: Ranking,
    },
    Items {
        input: Box<Plan>,
        item: Expression,
        length: i64,
        result: ItemsResult,
    },
    /// Follows the event time of rows. This and the following are for Flink SQL.
    Watermark {
        input: Box<Plan>,
        settings: WatermarkSettings,
    },
    /// Lets rows have times that are this much earlier.
    HoldBack {
        input: Box<Plan>,
        by: i64,
    },
    /// Puts rows in the order of their event time. Takes late ones as if they came in time if `late` is `None`.
    InOrder {
        input: Box<Plan>,
        time: Expression,
        late: Option<LateRows>,
        /// True if the next operators need all rows of the same time in one batch.
        keeps_peers: bool,
    },
    /// Adds the windows in which rows are.
    Windows {
        input: Box<Plan>,
        time: Expression,
        windows: Windows,
        /// The columns that the next operator reads, if they are known.
        needed: Option<Vec<usize>>,
    },
    Shift {
        input: Box<Plan>,
        shift: TimeShift,
    },
    GroupWindows {
        input: Box<Plan>,
        settings: WindowGroups,
    },
    Sessions {
        input: Box<Plan>,
        settings: SessionSettings,
    },
    Matches {
        input: Box<Plan>,
        pattern: RowPattern,
    },
    /// Numbers the rows of each window.
    Number {
        input: Box<Plan>,
        numbering: Numbering,
        /// The position of the numbers.
        column: usize,
    },
    /// Groups without a window, whose results change.
    RunningGroups {
        input: Box<Plan>,
        keys: Vec<Expression>,
        calls: Vec<AggregateCall>,
        ttl_millis: Option<i64>,
    },
    TopRows {
        input: Box<Plan>,
        settings: TopSettings,
    },
    Unnest {
        input: Box<Plan>,
        unnest: Unnest,
    },
    TemporalJoin {
        input: Box<Plan>,
        settings: TemporalSettings,
    },
}

impl Plan {
    /// The inputs of the first operator.
    pub(crate) fn inputs(&self) -> Vec<&Plan> {
        match self {
            Plan::Relation(_) => Vec::new(),
            Plan::Union(inputs) => inputs.iter().collect(),
            Plan::Join { inputs, .. } => inputs.iter().collect(),
            Plan::Filter { input, .. }
            | Plan::Project { input, .. }
            | Plan::Group { input, .. }
            | Plan::GroupAll { input, .. }
            | Plan::Stagger { input, .. }
            | Plan::Over { input, .. }
            | Plan::Sort { input, .. }
            | Plan::Reorder { input, .. }
            | Plan::Distinct { input, .. }
            | Plan::Lookup { input, .. }
            | Plan::Forest { input, .. }
            | Plan::Hotspots { input, .. }
            | Plan::Rank { input, .. }
            | Plan::Items { input, .. }
            | Plan::Watermark { input, .. }
            | Plan::HoldBack { input, .. }
            | Plan::InOrder { input, .. }
            | Plan::Windows { input, .. }
            | Plan::Shift { input, .. }
            | Plan::GroupWindows { input, .. }
            | Plan::Sessions { input, .. }
            | Plan::Matches { input, .. }
            | Plan::RunningGroups { input, .. }
            | Plan::Unnest { input, .. }
            | Plan::TopRows { input, .. }
            | Plan::TemporalJoin { input, .. }
            | Plan::Number { input, .. } => vec![input],
        }
    }

    /// Adds the streams that the query reads.
    pub(super) fn sources(&self, found: &mut Vec<usize>) {
        if let Plan::Relation(at) = self {
            found.push(*at);
        }
        self.inputs().into_iter().for_each(|input| input.sources(found));
    }
}
