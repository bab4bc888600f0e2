package io.synap.server.transport.http;

import io.synap.protocol.command.ApiDialect;
import java.util.ArrayList;
import java.util.List;

/** Combines the routes of the hivellm/synap-compatible API with those of REST. Stateless. */
public final class CompatibilityRoutes {
    static final String PREFIX = "/api/v1";

    private CompatibilityRoutes() {}

    /** Each of these routes in the form of the hivellm/synap-compatible API: as it is, and under {@code /api/v1}. */
    public static List<HttpRoute> of(List<HttpRoute> unprefixed) {
        List<HttpRoute> all = new ArrayList<>();
        for (HttpRoute route : unprefixed) {
            HttpRoute shortRoute = route.inDialect(ApiDialect.SHORT);
            all.add(shortRoute);
            all.add(shortRoute.at(PREFIX + route.template()));
        }
        return all;
    }

    /** The routes of REST, and those of the hivellm/synap-compatible API whose paths are still free. */
    public static List<HttpRoute> behind(List<HttpRoute> nouns, List<HttpRoute> shortRoutes) {
        List<HttpRoute> all = new ArrayList<>(nouns);
        for (HttpRoute route : shortRoutes) {
            if (nouns.stream().noneMatch(noun -> noun.covers(route))) {
                all.add(route);
            }
        }
        return all;
    }
}
