/**
 * The records behind the public interfaces for status and results. Applications see only the
 * interfaces, so a record can gain a component without breaking them.
 */
package io.pekkoraft.internal.core.common.values;
