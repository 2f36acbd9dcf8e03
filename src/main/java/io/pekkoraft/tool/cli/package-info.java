/**
 * The command line: it starts nodes and demos, sends requests to running nodes over HTTP, and
 * verifies, dumps and repairs data directories.
 *
 * <p>May depend on every package. No package depends on it.
 */
package io.pekkoraft.tool.cli;
