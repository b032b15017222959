//! The repository attributes that permission checks use.

/// The attributes of a repository that grants and code host permissions are matched against.
#[derive(Debug, Clone, Default)]
pub struct Entry {
    /// Repository name.
    pub name: String,
    /// Name of the connection that registered the repository.
    pub connection: String,
    /// Code host and the repository's id on that host, as in `github.com/42`.
    pub host_id: String,
    /// Whether the repository is public on its code host.
    pub is_public: bool,
}
