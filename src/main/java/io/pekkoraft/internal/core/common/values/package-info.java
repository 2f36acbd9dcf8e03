/**
 * The records behind the public interfaces for status and results. Applications see only the
 * interfaces, so a record can gain a component without breaking them. {@code RecordJson} writes and
 * reads these and other records as JSON.
 */
package io.pekkoraft.internal.core.common.values;
