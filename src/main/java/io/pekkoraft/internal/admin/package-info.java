/**
 * The layer for operators: backups, the status of the cluster, metrics, HTTP routes and the
 * console. It observes and controls a node, but does not build one.
 */
package io.pekkoraft.internal.admin;
