/**
 * The bodies of admin requests and responses, which the HTTP routes and {@code ctl} share, and
 * their JSON. Records of lower layers, such as {@code PlacementStatus}, are sent as they are. The
 * console's scripts read the same fields by name.
 */
@NullMarked
package io.pekkoraft.internal.ops.adminapi;

import org.jspecify.annotations.NullMarked;
