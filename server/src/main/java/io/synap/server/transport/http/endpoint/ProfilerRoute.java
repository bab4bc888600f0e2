package io.synap.server.transport.http.endpoint;

import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.profile.Profiler;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.transport.http.HttpServerExchange;
import java.time.Duration;
import java.util.Objects;

/** The route that records a profile. Each member of a cluster answers it itself. Stateless. */
final class ProfilerRoute {
    private static final long DURATION_MILLIS = 30_000;

    private ProfilerRoute() {}

    static void record(HttpServerExchange exchange) {
        RequestParameters query = exchange.query();
        long millis = query.integer(ServerCommandDescriptors.DURATION_MS, DURATION_MILLIS);
        if (millis < Profiler.DURATION_MILLIS_MIN || millis > Profiler.DURATION_MILLIS_MAX) {
            throw JsonObjectReader.invalid("'duration_ms' must be from " + Profiler.DURATION_MILLIS_MIN + " to "
                    + Profiler.DURATION_MILLIS_MAX + " (5 minutes)");
        }
        String event = Objects.requireNonNullElse(query.textOrNull(ServerCommandDescriptors.PROFILE_EVENT), "java");
        Profiler profiler =
                new Profiler(event, Duration.ofMillis(millis), query.flag(ServerCommandDescriptors.COLLAPSED_STACKS));
        exchange.await(profiler.start(), json -> exchange.out().raw(json));
        exchange.onDisconnect(profiler::cancel);
    }
}
