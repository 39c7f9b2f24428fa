//! Applies bindings to settings. Settings with an endpoint or with credentials of their own stay as they are.

use resources::pods::SecretRef;

use super::form::{Bindings, BucketBinding, CatalogBinding, NAME, SECRET_KEYS, SecretBinding};
use super::pattern::{matches, selects};
use crate::delivery::{
    Bucket, DeliverySettings, DestinationSettings, GlueTableSettings, IcebergCatalogSettings,
    S3Bucket, SchemaSettings, SearchAuthentication, SearchSettings, TlsSettings, TransformFunction,
};
use crate::names::{secret_of_aws, without_secret_suffix};

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BindingError {
    #[error(
        "{kind} {name} has no binding for this account: ask the administrator of Leat to add it to bindings[].{kind}s"
    )]
    Missing { kind: &'static str, name: String },
    #[error(
        "secret {0} is bound to other addresses: ask the administrator of Leat to add the destination to its urls"
    )]
    Address(String),
    #[error(
        "the catalog is bound to an Iceberg catalog, which has no version {0} of the table: use LATEST"
    )]
    Version(String),
}

fn missing(kind: &'static str, name: &str) -> BindingError {
    BindingError::Missing { kind, name: name.to_owned() }
}

/// True if a name cannot change the URL that it becomes a part of.
fn is_plain(name: &str, punctuation: &str) -> bool {
    name.contains(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

fn is_same_url(one: &str, other: &str) -> bool {
    one.trim_end_matches('/') == other.trim_end_matches('/')
}

impl Bindings {
    /// # Errors
    /// The bucket needs a binding, and has none.
    pub fn bucket(&self, given: &S3Bucket) -> Result<S3Bucket, BindingError> {
        let (Some(all), None) = (&self.buckets, &given.credentials) else {
            return Ok(given.clone());
        };
        let S3Bucket { name, kms_key_arn, .. } = given.clone();
        let spellings = [&*name, &format!("arn:aws:s3:::{name}")];
        let found =
            all.iter().find(|it| is_plain(&name, "-_.") && selects(it.names.as_ref(), &spellings));
        // Iceberg catalogs often return the endpoint without credentials.
        let bound_endpoint = found.and_then(|it| it.endpoint.as_deref()).unwrap_or_default();
        if given.endpoint.as_ref().is_some_and(|own| !is_same_url(own, bound_endpoint)) {
            return Ok(given.clone());
        }
        let binding = found.ok_or_else(|| missing("bucket", &name))?.clone();
        if binding == (BucketBinding { names: binding.names.clone(), ..BucketBinding::default() }) {
            return Ok(given.clone());
        }
        Ok(S3Bucket {
            name,
            kms_key_arn,
            // The given region is not used, because it can become a part of the host.
            region: binding.region,
            endpoint: binding.endpoint,
            force_path_style: binding.force_path_style,
            credentials: binding.credentials,
            tls: binding.tls.as_ref().into(),
        })
    }

    /// True if the bucket is accessed with a key or an identity of these bindings.
    #[must_use]
    pub fn provides_access(&self, given: &S3Bucket) -> bool {
        let has_key = self.bucket(given).is_ok_and(|it| it.credentials.is_some());
        given.credentials.is_none() && (has_key || !self.service_account_annotations.is_empty())
    }

    /// # Errors
    /// The function needs a binding, and has none.
    pub fn function(&self, given: &TransformFunction) -> Result<TransformFunction, BindingError> {
        let (Some(all), TransformFunction::Lambda { arn, endpoint: None, credentials: None }) =
            (&self.functions, given)
        else {
            return Ok(given.clone());
        };
        // As in arn:aws:lambda:REGION:ACCOUNT:function:NAME:VERSION. All but the name is optional.
        let qualified = arn.split_once(":function:").map_or(&**arn, |(_, rest)| rest);
        let name = qualified.split(':').next().unwrap_or_default();
        let unqualified_arn = &arn[..arn.len() - qualified.len() + name.len()];
        let spellings = [name, qualified, unqualified_arn, arn];
        let found =
            all.iter().find(|it| is_plain(name, "-_") && selects(it.names.as_ref(), &spellings));
        let binding = found.ok_or_else(|| missing("function", qualified))?.clone();
        Ok(match binding.url {
            Some(url) => TransformFunction::Webhook {
                url: url.replace(NAME, name),
                bearer_token: binding.token_ref,
                tls: binding.tls.as_ref().into(),
            },
            None => TransformFunction::Lambda {
                arn: arn.clone(),
                endpoint: binding.endpoint,
                credentials: binding.credentials,
            },
        })
    }

    /// Binds the domain, the catalog and the secrets of a delivery stream. Its buckets are only checked here.
    ///
    /// # Errors
    /// See [`BindingError`].
    pub fn delivery(
        &self,
        mut settings: DeliverySettings,
    ) -> Result<DeliverySettings, BindingError> {
        let check = |bucket: &Bucket| match bucket {
            Bucket::S3(s3) => self.bucket(s3).map(drop),
            Bucket::Gcs(_) | Bucket::AzureBlob(_) | Bucket::Directory(_) => Ok(()),
        };
        if let Some(server) = settings.destination.server() {
            let mut is_bound = false;
            for entry in server.secrets {
                self.bind_secret(entry, server.url)?;
                is_bound |= entry.is_bound;
            }
            // The caller must not decide which server counts as genuine.
            if let Some(tls) = server.tls.filter(|_| is_bound) {
                *tls = TlsSettings::default();
            }
        }
        match &mut settings.destination {
            DestinationSettings::ObjectStore(it) => {
                check(&it.bucket)?;
                it.conversion.iter_mut().try_for_each(|it| self.bind_schema(&mut it.schema))?;
            }
            DestinationSettings::Redshift(it) => drop(self.bucket(&it.bucket)?),
            DestinationSettings::Search(it) => self.bind_domain(it)?,
            DestinationSettings::Iceberg(it) => self.bind_iceberg_catalog(&mut it.catalog)?,
            _ => {}
        }
        settings.backup.iter().try_for_each(|backup| check(&backup.bucket))?;
        Ok(settings)
    }

    /// True if a binding replaces this entry, so that the namespace needs no such Secret.
    #[must_use]
    pub fn has_secret(&self, entry: &SecretRef) -> bool {
        !self.secrets_for(entry).is_empty()
    }

    fn secrets_for(&self, SecretRef { name, key, .. }: &SecretRef) -> Vec<&SecretBinding> {
        if !SECRET_KEYS.contains(&&**key) {
            return Vec::new();
        }
        let named = |name: &str| {
            // Patterns for ARNs usually end with `-*`, for the suffix that the name has lost.
            let spellings = [name, &format!("{name}-")];
            let has_name =
                |pattern: &String| spellings.iter().any(|it| matches(&secret_of_aws(pattern), it));
            Vec::from_iter(self.secrets.iter().filter(|it| it.names.iter().any(has_name)))
        };
        // A suffix in lower case is still there. Without a digit, it is more likely a word.
        let (exact, short) = (named(name), without_secret_suffix(name));
        let has_suffix = name[short.len()..].contains(|c: char| c.is_ascii_digit());
        if exact.is_empty() && has_suffix { named(short) } else { exact }
    }

    fn bind_secret(&self, entry: &mut SecretRef, url: &str) -> Result<(), BindingError> {
        let named = self.secrets_for(entry);
        if named.is_empty() {
            return Ok(());
        }
        let found = named.iter().find(|it| it.urls.iter().any(|allowed| is_same_url(allowed, url)));
        let binding = found.ok_or_else(|| BindingError::Address(entry.name.clone()))?;
        (entry.name, entry.is_bound) = (binding.secret_name.clone(), true);
        Ok(())
    }

    /// An endpoint of Amazon is a name too, because that is how requests name a serverless collection.
    fn bind_domain(&self, search: &mut SearchSettings) -> Result<(), BindingError> {
        let given = search.endpoint.trim_end_matches('/');
        let binding = if given.starts_with("arn:") {
            let name = given.split_once(":domain/").map_or(given, |(_, name)| name);
            let found = self.domains.iter().find(|it| selects(it.names.as_ref(), &[name, given]));
            found.ok_or_else(|| missing("domain", name))?
        } else {
            let found = self
                .domains
                .iter()
                .find(|it| it.names.is_some() && selects(it.names.as_ref(), &[given]));
            let Some(found) = found else { return Ok(()) };
            found
        };
        search.endpoint.clone_from(&binding.endpoint);
        search.tls = binding.tls.as_ref().into();
        // A signature with the identity of the process is meant for Amazon.
        search
            .authentication
            .take_if(|it| matches!(it, SearchAuthentication::Aws { credentials: None, .. }));
        if search.authentication.is_none() {
            search.authentication = binding.credentials.as_ref().and_then(SearchAuthentication::of);
        }
        Ok(())
    }

    /// `id` is an account, or a nested catalog as in `ACCOUNT:s3tablescatalog/BUCKET`.
    fn catalog(
        &self,
        region: &str,
        id: Option<&str>,
    ) -> Result<Option<CatalogBinding>, BindingError> {
        let Some(all) = &self.catalogs else { return Ok(None) };
        let id = id.unwrap_or("default");
        let (account, nested) = id.split_once(':').unwrap_or((id, ""));
        let arn = format!("arn:aws:glue:{region}:{account}:catalog/{nested}");
        let spellings =
            [id, if nested.is_empty() { id } else { nested }, arn.trim_end_matches('/')];
        let found = all.iter().find(|it| selects(it.names.as_ref(), &spellings));
        found.cloned().map(Some).ok_or_else(|| missing("catalog", id))
    }

    fn bind_iceberg_catalog(
        &self,
        catalog: &mut IcebergCatalogSettings,
    ) -> Result<(), BindingError> {
        if let IcebergCatalogSettings::Glue { glue, endpoint } = catalog
            && glue.credentials.is_none()
            && let Some(binding) = self.catalog(&glue.region, glue.catalog_id.as_deref())?
        {
            match &binding.rest {
                Some(rest) => *catalog = IcebergCatalogSettings::Rest(rest.into()),
                None => (*endpoint, glue.credentials) = (binding.endpoint, binding.credentials),
            }
        }
        Ok(())
    }

    fn bind_schema(&self, schema: &mut SchemaSettings) -> Result<(), BindingError> {
        let glue = match schema {
            SchemaSettings::Iceberg { catalog, .. } => return self.bind_iceberg_catalog(catalog),
            SchemaSettings::Glue(
                glue @ GlueTableSettings { endpoint: None, credentials: None, .. },
            ) => glue,
            SchemaSettings::Glue(_) | SchemaSettings::Columns(_) => return Ok(()),
        };
        let Some(binding) = self.catalog(&glue.region, glue.catalog_id.as_deref())? else {
            return Ok(());
        };
        match &binding.rest {
            Some(_) if glue.version_id != "LATEST" => {
                return Err(BindingError::Version(glue.version_id.clone()));
            }
            Some(rest) => {
                let (database, table) = (glue.database.clone(), glue.table.clone());
                *schema = SchemaSettings::Iceberg {
                    catalog: IcebergCatalogSettings::Rest(rest.into()),
                    database,
                    table,
                };
            }
            None => (glue.endpoint, glue.credentials) = (binding.endpoint, binding.credentials),
        }
        Ok(())
    }
}
