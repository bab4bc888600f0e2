package io.synap.server.lifecycle.extension;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.server.core.topology.RequestEffects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * One request to an extension.
 *
 * @param isRevoked whether the cluster member that forwarded the request has given up on it
 * @param encode encodes the reply on the handler's thread
 */
record ExtensionCall<T>(
        ExtensionRequest request,
        RequestEffects effects,
        ExtensionHeapReservation heap,
        BooleanSupplier isRevoked,
        Function<ExtensionReply, T> encode,
        CompletableFuture<T> result) {}
