package io.synap.server.data.collection.sorted;

/**
 * Converts positions to and from scores, and computes distances. The constants and the order of operations reproduce
 * Redis's results. Stateless. A score has 26 bits of the latitude in its even bits, and 26 of the longitude in the odd
 * ones.
 */
final class Geohash {
    static final int BITS = 26;
    static final double LONGITUDE_MAX = 180;

    /** The latitude limit of the Web Mercator projection. */
    static final double LATITUDE_MAX = 85.05112878;

    static final double EARTH_RADIUS_METERS = 6372797.560856;
    static final double RADIANS_PER_DEGREE = Math.PI / 180;

    private static final long EVEN_BITS = 0x5555555555555555L;
    private static final String DIGITS = "0123456789bcdefghjkmnpqrstuvwxyz";

    private Geohash() {}

    static boolean isValid(double longitude, double latitude) {
        return Math.abs(longitude) <= LONGITUDE_MAX && Math.abs(latitude) <= LATITUDE_MAX;
    }

    static double score(double longitude, double latitude) {
        return (double) interleave(cell(longitude, LONGITUDE_MAX, BITS), cell(latitude, LATITUDE_MAX, BITS));
    }

    /** Returns the longitude of the centre of a score's cell. */
    static double longitude(double score) {
        return middle(Long.compress(bits(score), ~EVEN_BITS), LONGITUDE_MAX);
    }

    static double latitude(double score) {
        return middle(Long.compress(bits(score), EVEN_BITS), LATITUDE_MAX);
    }

    /** Truncates a score to geohash bits. ZADD can store scores that are not geohashes. */
    static long bits(double score) {
        return (long) score;
    }

    private static double middle(long cell, double max) {
        return Math.clamp((edge(cell, max, BITS) + edge(cell + 1, max, BITS)) / 2, -max, max);
    }

    /**
     * Returns the standard base-32 geohash, which uses a latitude range of ±90 degrees. As in Redis, the score's bits
     * fill ten characters, and the eleventh is always 0.
     */
    static String text(double score) {
        long bits = interleave(cell(longitude(score), LONGITUDE_MAX, BITS), cell(latitude(score), 90, BITS));
        StringBuilder text = new StringBuilder();
        for (int shift = 2 * BITS - 5; shift >= 0; shift -= 5) {
            text.append(DIGITS.charAt((int) (bits >>> shift) & 31));
        }
        return text.append('0').toString();
    }

    /** The cell of a coordinate from {@code -max} to {@code max}. The maximum itself lies after the last cell. */
    static long cell(double degrees, double max, int bits) {
        return (long) ((degrees + max) / (2 * max) * (1 << bits));
    }

    /** The coordinate at which a cell starts. */
    static double edge(long cell, double max, int bits) {
        return -max + (double) cell / (1 << bits) * (2 * max);
    }

    static long interleave(long column, long row) {
        return Long.expand(column, ~EVEN_BITS) | Long.expand(row, EVEN_BITS);
    }

    /** The distance on a sphere, by the haversine formula. */
    static double meters(double longitude, double latitude, double otherLongitude, double otherLatitude) {
        double sinHalfLongitudeDelta =
                Math.sin((otherLongitude * RADIANS_PER_DEGREE - longitude * RADIANS_PER_DEGREE) / 2);
        if (sinHalfLongitudeDelta == 0) {
            return metersNorth(latitude, otherLatitude);
        }
        double from = latitude * RADIANS_PER_DEGREE;
        double to = otherLatitude * RADIANS_PER_DEGREE;
        double sinHalfLatitudeDelta = Math.sin((to - from) / 2);
        double haversine = sinHalfLatitudeDelta * sinHalfLatitudeDelta
                + Math.cos(from) * Math.cos(to) * sinHalfLongitudeDelta * sinHalfLongitudeDelta;
        return 2 * EARTH_RADIUS_METERS * Math.asin(Math.sqrt(Math.min(1, haversine)));
    }

    /** The distance along a meridian. */
    static double metersNorth(double latitude, double otherLatitude) {
        return EARTH_RADIUS_METERS * Math.abs(otherLatitude * RADIANS_PER_DEGREE - latitude * RADIANS_PER_DEGREE);
    }
}
