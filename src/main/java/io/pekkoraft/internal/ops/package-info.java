/**
 * What operators use: the status, metrics, health checks, the admin routes with the console, and
 * the erasure of deleted data.
 */
package io.pekkoraft.internal.ops;
