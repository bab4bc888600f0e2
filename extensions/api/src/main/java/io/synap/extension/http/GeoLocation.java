package io.synap.extension.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.LowerCaseEnum;
import io.synap.extension.text.SnakeCaseJson;

/**
 * The geographic origin of a request. Unknown strings are empty, and unknown coordinates are NaN. Immutable.
 *
 * @param country the upper-case ISO 3166-1 alpha-2 code
 */
public record GeoLocation(String country, String region, String city, double lat, double lon, Source source) {
    public static final GeoLocation NONE = new GeoLocation("", "", "", Double.NaN, Double.NaN, Source.NONE);

    /** How the location was determined. The ordinals are part of the storage format. */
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
