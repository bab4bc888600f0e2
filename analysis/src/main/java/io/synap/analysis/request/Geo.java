package io.synap.analysis.request;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.store.Json;
import java.util.Locale;

/**
 * Where a request came from. A text that is not known is empty, and such a coordinate is NaN. Immutable.
 *
 * @param country two capital letters of ISO 3166-1
 */
public record Geo(String country, String region, String city, double lat, double lon, Source source) {
    public static final Geo NONE = new Geo("", "", "", Double.NaN, Double.NaN, Source.NONE);

    /** The location's source. The order is stored. */
    public enum Source {
        NONE,
        PLATFORM,
        HEADER,
        IP;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public boolean isKnown() {
        return source != Source.NONE;
    }

    public ObjectNode json() {
        return Json.MAPPER
                .createObjectNode()
                .put("country", country.isEmpty() ? null : country)
                .put("region", region.isEmpty() ? null : region)
                .put("city", city.isEmpty() ? null : city)
                .put("lat", Double.isNaN(lat) ? null : Double.valueOf(lat))
                .put("lon", Double.isNaN(lon) ? null : Double.valueOf(lon))
                .put("source", source.text());
    }
}
