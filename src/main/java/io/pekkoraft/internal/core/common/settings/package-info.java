/**
 * The settings of a peer and its clients as validated values, together with the rules that depend
 * only on the settings, such as when a snapshot is due. Applications see these values only as
 * {@code RaftSettings}.
 */
package io.pekkoraft.internal.core.common.settings;
