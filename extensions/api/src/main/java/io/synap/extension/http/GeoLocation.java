package io.synap.extension.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.extension.text.SnakeCaseJson;

/**
 * Where a request came from. A text that is not known is empty, and such a coordinate is NaN. Immutable.
 *
 * @param country two capital letters of ISO 3166-1
 */
public record GeoLocation(String country, String region, String city, double lat, double lon, Source source) {
    public static final GeoLocation NONE = new GeoLocation("", "", "", Double.NaN, Double.NaN, Source.NONE);

    /** The location's source. The order is stored. */
    public enum Source implements LowerCaseEnum {
        NONE,
        PLATFORM,
        HEADER,
        IP
    }

    public boolean isKnown() {
        return source != Source.NONE;
    }

    public ObjectNode json() {
        return SnakeCaseJson.object()
                .put("country", country.isEmpty() ? null : country)
                .put("region", region.isEmpty() ? null : region)
                .put("city", city.isEmpty() ? null : city)
                .put("lat", Double.isNaN(lat) ? null : Double.valueOf(lat))
                .put("lon", Double.isNaN(lon) ? null : Double.valueOf(lon))
                .put("source", source.text());
    }
}
