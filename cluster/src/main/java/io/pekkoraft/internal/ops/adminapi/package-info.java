/**
 * The request and response bodies of the admin HTTP interface, and their mapping to JSON. The HTTP
 * routes and the command-line tool {@code pekko-raft ctl} share these records. Some records from
 * lower layers, such as {@code PlacementStatus}, are sent without conversion. The scripts of the
 * web console read the same JSON fields by name, so renaming a record component may also affect
 * them.
 */
@NullMarked
package io.pekkoraft.internal.ops.adminapi;

import org.jspecify.annotations.NullMarked;
