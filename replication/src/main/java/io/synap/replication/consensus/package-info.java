/**
 * The members of a cluster agree on the order of their operations, with Apache Ratis. Reading order: {@code Consensus}; {@code Office},
 * which the server implements; {@code Group}, the questions between members; {@code Joining}; {@code Seat}, which decides when a spare
 * votes.
 */
@NullMarked
package io.synap.replication.consensus;

import org.jspecify.annotations.NullMarked;
