/**
 * The settings of a peer and its clients as checked values, with the rules that follow from them
 * alone. Applications see them only as {@code RaftSettings}.
 */
package io.pekkoraft.internal.core.common.settings;
