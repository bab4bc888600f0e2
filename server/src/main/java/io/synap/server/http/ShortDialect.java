package io.synap.server.http;

import io.synap.server.call.Dialect;
import java.util.ArrayList;
import java.util.List;

/** Combines the routes of the hivellm/synap-compatible API with those of REST. Stateless. */
public final class ShortDialect {
    static final String PREFIX = "/api/v1";

    private ShortDialect() {}

    /** Each of these routes in the form of the hivellm/synap-compatible API: as it is, and under {@code /api/v1}. */
    public static List<Route> of(List<Route> unprefixed) {
        List<Route> all = new ArrayList<>();
        for (Route route : unprefixed) {
            Route shortRoute = route.inDialect(Dialect.SHORT);
            all.add(shortRoute);
            all.add(shortRoute.at(PREFIX + route.template()));
        }
        return all;
    }

    /** The routes of REST, and those of the hivellm/synap-compatible API whose paths are still free. */
    public static List<Route> behind(List<Route> nouns, List<Route> shortRoutes) {
        List<Route> all = new ArrayList<>(nouns);
        for (Route route : shortRoutes) {
            if (nouns.stream().noneMatch(noun -> noun.covers(route))) {
                all.add(route);
            }
        }
        return all;
    }
}
