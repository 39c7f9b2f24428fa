//! The memory for responses, in budgets that [`admission`] shares among clients.

use std::sync::{Arc, LazyLock};

use admission::{Budget, Claim, Client, Metrics, Overloaded};
use aws_protocol::{ApiError, ErrorCode};

/// The budgets of one kind of response. Clones share them.
#[derive(Clone)]
pub struct ReplyBudgets {
    /// For what is read to make a response. The server frees it at its own pace.
    pub reading: Budget,
    /// For bytes that wait for their client.
    pub unsent: Budget,
}

/// The budgets of a server.
#[derive(Clone)]
pub struct ServerBudgets {
    pub pages: ReplyBudgets,
    pub events: ReplyBudgets,
    pub video: ReplyBudgets,
}

/// The memory for the response to a client.
#[derive(Clone)]
pub struct ReplyMemory {
    pub budgets: ReplyBudgets,
    pub client: Arc<Client>,
}

impl ReplyMemory {
    /// For Leat's own calls, whose callers have their own limits.
    #[must_use]
    pub fn unlimited() -> ReplyMemory {
        static BUDGET: LazyLock<Budget> =
            LazyLock::new(|| Budget::new("unlimited", usize::MAX / 4, &Metrics::default()));
        let budgets = ReplyBudgets { reading: BUDGET.clone(), unsent: BUDGET.clone() };
        ReplyMemory { budgets, client: Client::internal("Leat") }
    }

    /// The size for a response that can have any size. It depends on what is free now, so ask just before the read.
    #[must_use]
    pub fn page_bytes(&self) -> usize {
        self.budgets.unsent.offer(&self.client)
    }

    /// Waits for the memory of a read.
    ///
    /// # Errors
    /// It has not become free.
    pub async fn reserve(&self, bytes: usize) -> Result<Claim, ApiError> {
        self.budgets.reading.reserve(&self.client, bytes).await.map_err(overloaded)
    }
}

/// The error for a request that got no memory.
#[must_use]
pub fn overloaded(_: Overloaded) -> ApiError {
    let message = "Other requests are using the memory that this one needs. Try again.";
    ApiError::new(ErrorCode::ServiceUnavailable, message)
}
