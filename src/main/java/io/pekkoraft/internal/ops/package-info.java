/**
 * What operators use: the status of a cluster, its metrics, the erasure of deleted data, repairs of
 * stored events, and the JSON values of the admin interface. The routes that serve them are in
 * {@code node.http}.
 */
package io.pekkoraft.internal.ops;
