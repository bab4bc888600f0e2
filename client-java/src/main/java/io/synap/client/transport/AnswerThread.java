package io.synap.client.transport;

/** Marks a thread that receives responses and completes futures. It must never block on a future. */
public interface AnswerThread {}
