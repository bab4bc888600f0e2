package io.synap.server.core.node;

/**
 * A receive that is about to wait for a queue.
 *
 * @param awaitsTurn whether it makes no attempt before the earlier waiters have made theirs
 */
public record WaitingReceive(ConnectedConsumer consumer, boolean awaitsTurn) {}
