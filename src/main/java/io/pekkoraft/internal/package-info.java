/**
 * The implementation, which may change in any release. Each subpackage is a layer that uses only
 * the layers below it; docs/internals/architecture.md has their order.
 */
package io.pekkoraft.internal;
