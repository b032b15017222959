# What each role does in which folder of the object store; all roles read and list everything. The modules of the clouds
# turn this into rights. The folders are those of libs/store/src/layout.rs, and tests/terraform compares the two.

locals {
  # Folders by their patterns. Those of a shard are below its generation and its number.
  folders = merge(
    { for folder in ["archive", "boundary", "manifests", "quarantine", "repairs", "segments"] : folder => "g*/s*/${folder}/" },
    { for folder in ["accounts", "blobs", "copies", "eras", "plugins", "probe", "records", "scip", "snapshots"] : folder => "${folder}/" },
  )

  # `create` is to write names that are not there, `replace` to write over others.
  rights = {
    query = {
      # Query nodes list the repositories of linked accounts.
      # Plugins and SCIP indexes arrive through the API. Indexers verify the copies in `repairs` before they use them.
      create  = ["accounts", "plugins", "repairs", "scip"]
      replace = []
      # A change that was set aside goes from the list once it is replayed.
      delete = ["quarantine", "scip"]
    }
    ingest = {
      create = ["blobs", "copies", "probe", "records"]
      # A damaged text, or one that another release packed to another length.
      replace = ["blobs", "copies"]
      delete  = ["probe"]
    }
    indexer = {
      create  = ["manifests", "probe", "quarantine", "records", "segments"]
      replace = ["quarantine"]
      delete  = ["manifests", "probe", "repairs", "segments"]
    }
    coordinator = {
      # Manifests, segments and SCIP uploads for a restore. A standby region also copies plugins and account lists.
      create  = ["accounts", "archive", "boundary", "eras", "manifests", "plugins", "probe", "records", "scip", "segments", "snapshots"]
      replace = []
      delete  = ["accounts", "archive", "blobs", "boundary", "copies", "eras", "manifests", "probe", "quarantine", "records", "repairs", "scip", "segments", "snapshots"]
    }
  }
}

output "folders" {
  description = "Patterns of the store's folders, by their names."
  value       = local.folders
}

output "rights" {
  description = "By role: the folders in which it creates, replaces and deletes objects."
  value       = local.rights
}
