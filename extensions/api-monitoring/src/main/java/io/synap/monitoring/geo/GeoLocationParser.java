package io.synap.monitoring.geo;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Parses locations from headers, services and databases. Stateless. */
public final class GeoLocationParser {
    /** The geolocation header names of a CDN or hosting platform. App Engine sends both coordinates in one header. */
    private record PlatformHeaders(String country, String region, String city, String lat, String lon) {}

    private static final String NETLIFY = "x-nf-geo";

    /** CDNs come first, because a hosting platform behind a CDN geolocates the CDN instead of the client. */
    private static final List<PlatformHeaders> PLATFORMS = List.of(
            new PlatformHeaders("cf-ipcountry", "cf-region", "cf-ipcity", "cf-iplatitude", "cf-iplongitude"),
            new PlatformHeaders(
                    "cloudfront-viewer-country",
                    "cloudfront-viewer-country-region",
                    "cloudfront-viewer-city",
                    "cloudfront-viewer-latitude",
                    "cloudfront-viewer-longitude"),
            new PlatformHeaders(
                    "x-vercel-ip-country",
                    "x-vercel-ip-country-region",
                    "x-vercel-ip-city",
                    "x-vercel-ip-latitude",
                    "x-vercel-ip-longitude"),
            new PlatformHeaders(
                    "x-appengine-country",
                    "x-appengine-region",
                    "x-appengine-city",
                    "x-appengine-citylatlong",
                    "x-appengine-citylatlong"));

    /** A request carries a platform location only if it has one of these headers. */
    public static final List<String> HEADERS = Stream.concat(
                    PLATFORMS.stream().map(PlatformHeaders::country), Stream.of(NETLIFY))
            .toList();

    private static final int NAME_CHARS_MAX = 100;
    private static final Pattern COUNTRY = Pattern.compile("[A-Z]{2}");
    private static final Pattern DEGREES = Pattern.compile("-?\\d{1,3}(\\.\\d{1,30})?");

    /** Platforms send these for a client whose country they do not know. */
    private static final Set<String> UNKNOWN_COUNTRY_CODES = Set.of("XX", "ZZ");

    private GeoLocationParser() {}

    /** Returns {@link GeoLocation#NONE} if there is no valid country. Other invalid fields are omitted. */
    public static GeoLocation of(
            String country, String region, String city, String lat, String lon, GeoLocation.Source source) {
        String code = country.strip().toUpperCase(Locale.ROOT);
        if (!COUNTRY.matcher(code).matches() || UNKNOWN_COUNTRY_CODES.contains(code)) {
            return GeoLocation.NONE;
        }
        double latitude = parseDegrees(lat);
        double longitude = parseDegrees(lon);
        // App Engine sends 0,0 for a client whose city it does not know.
        boolean hasCoordinates =
                Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180 && (latitude != 0 || longitude != 0);
        return new GeoLocation(
                code,
                cleanName(region),
                cleanName(city),
                hasCoordinates ? latitude : Double.NaN,
                hasCoordinates ? longitude : Double.NaN,
                source);
    }

    /**
     * Reads the location from platform headers, falling back to the configured country header.
     *
     * @param headers maps a lower-case header name to its value, or to an empty string
     * @param countryHeader the configured header name, or empty
     */
    public static GeoLocation ofHeaders(UnaryOperator<String> headers, String countryHeader) {
        GeoLocation location = ofPlatform(headers);
        return location.isKnown() || countryHeader.isEmpty()
                ? location
                : of(headers.apply(countryHeader), "", "", "", "", GeoLocation.Source.HEADER);
    }

    private static GeoLocation ofPlatform(UnaryOperator<String> headers) {
        for (PlatformHeaders platform : PLATFORMS) {
            String country = headers.apply(platform.country());
            GeoLocation location = country.isEmpty()
                    ? GeoLocation.NONE
                    : of(
                            country,
                            decodeName(headers.apply(platform.region())),
                            decodeName(headers.apply(platform.city())),
                            headers.apply(platform.lat()).split(",", -1)[0],
                            List.of(headers.apply(platform.lon()).split(",", -1))
                                    .getLast(),
                            GeoLocation.Source.PLATFORM);
            if (location.isKnown()) {
                return location;
            }
        }
        return headers.apply(NETLIFY).isEmpty()
                ? GeoLocation.NONE
                : ofNetlify(headers.apply(NETLIFY).strip());
    }

    /** Parses Netlify's header, which is JSON and usually Base64-encoded. */
    private static GeoLocation ofNetlify(String value) {
        try {
            byte[] json = value.startsWith("{")
                    ? value.getBytes(StandardCharsets.UTF_8)
                    : Base64.getDecoder().decode(value);
            return ofJson(SnakeCaseJson.MAPPER.readTree(json), GeoLocation.Source.PLATFORM);
        } catch (IOException | IllegalArgumentException e) {
            return GeoLocation.NONE;
        }
    }

    /** Reads the JSON layouts of GeoLite2, DB-IP, Netlify and databases with flat records. */
    static GeoLocation ofJson(JsonNode location, GeoLocation.Source source) {
        return of(
                firstNonEmpty(location, "/country/iso_code", "/country/code", "/country_code", "/country"),
                firstNonEmpty(
                        location,
                        "/subdivisions/0/iso_code",
                        "/subdivisions/0/names/en",
                        "/subdivision/code",
                        "/state1",
                        "/region"),
                firstNonEmpty(location, "/city/names/en", "/city"),
                firstNonEmpty(location, "/location/latitude", "/latitude"),
                firstNonEmpty(location, "/location/longitude", "/longitude"),
                source);
    }

    private static String firstNonEmpty(JsonNode location, String... paths) {
        return Stream.of(paths)
                .map(path -> location.at(path).asText(""))
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }

    /**
     * Decodes a place name from a header. Some platforms percent-encode names; others send UTF-8, which HTTP servers
     * misread as ISO 8859-1.
     */
    private static String decodeName(String name) {
        try {
            if (name.indexOf('%') >= 0) {
                return URLDecoder.decode(name.replace("+", "%2B"), StandardCharsets.UTF_8);
            }
        } catch (IllegalArgumentException e) {
            return name;
        }
        String utf8 = new String(name.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        return utf8.indexOf('\ufffd') < 0 && name.chars().allMatch(character -> character < 256) ? utf8 : name;
    }

    private static String cleanName(String text) {
        return text.equals("?") ? "" : TextTruncation.truncate(text.strip(), NAME_CHARS_MAX);
    }

    private static double parseDegrees(String text) {
        return DEGREES.matcher(text.strip()).matches() ? Double.parseDouble(text) : Double.NaN;
    }
}
