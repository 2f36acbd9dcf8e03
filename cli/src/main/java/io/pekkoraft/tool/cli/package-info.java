/**
 * The {@code pekko-raft} command-line tool, which is built with picocli. Its commands start nodes
 * and demos, send requests to running nodes over HTTP, restore backups, migrate journals, and
 * verify, dump and repair the data directories of stopped nodes.
 *
 * <p>This package may depend on every other package. No package depends on it.
 */
package io.pekkoraft.tool.cli;
