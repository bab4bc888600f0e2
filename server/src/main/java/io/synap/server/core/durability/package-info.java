/** Barriers that hold a reply back until its write is synced, or acknowledged by enough replicas. */
@NullMarked
package io.synap.server.core.durability;

import org.jspecify.annotations.NullMarked;
