/**
 * The features that operators use: the status of a cluster, its metrics, the erasure of deleted
 * data from disk, repairs of stored events, and the JSON messages of the admin interface. The HTTP
 * routes that expose these features are in {@code node.http}.
 */
package io.pekkoraft.internal.ops;
