//! The table of a service's operations.

/// Declares the operations of a service: `Name => module,`, or `Name => module at POST "/path",` for operations with
/// their own path, which a status such as `ACCEPTED` can follow.
/// With `Name as Other => module,` the operation has the action of `Other` in policies.
///
/// Each module has `PERMISSION`, `check` and `run`; see the documentation of the crate. The macro generates
/// `OPERATIONS` (the names), `PATHS` for the [`Declaration`](crate::Declaration), and `start` for
/// [`Service::start`](crate::Service::start).
#[macro_export]
macro_rules! operations {
    (@action $signing_name:literal $action:ident $($unused:ident)?) => {
        concat!($signing_name, ":", stringify!($action))
    };
    (
        $service:ident signed $signing_name:literal
        $($name:ident $(as $action:ident)? => $module:ident $(at $method:ident $path:literal $($status:ident)?)?,)*
    ) => {
        /// The names of the operations.
        pub const OPERATIONS: &[&str] = &[$(stringify!($name)),*];

        /// The operations with their own path.
        pub(crate) const PATHS: &[$crate::OperationPath] = &[$($(
            $crate::OperationPath {
                method: $crate::http::Method::$method,
                path: $path,
                operation: stringify!($name),
                status: [$($crate::http::StatusCode::$status,)? $crate::http::StatusCode::OK][0],
            },
        )?)*];

        /// Starts the operation of the request, if it exists.
        pub(crate) fn start<'a>(
            service: &'a $service,
            request: $crate::Request<'a>,
        ) -> Option<$crate::RunningOperation<'a>> {
            match request.operation {
                $(stringify!($name) => {
                    let action = $crate::operations!(@action $signing_name $($action)? $name);
                    let call = $crate::Call::new(service, request, action, $module::PERMISSION);
                    let authorized = Box::pin(async move {
                        let (target, checked) = $module::check(&call)?;
                        let found = call.authorize(target).await?;
                        let run: $crate::Run<'a> = Box::pin(async move {
                            let output = $module::run(service, found, checked).await?;
                            Ok($crate::IntoReply::into_reply(output, request.encoding))
                        });
                        Ok(run)
                    });
                    Some($crate::RunningOperation { operation: stringify!($name), authorized })
                })*
                _ => None,
            }
        }
    };
}
