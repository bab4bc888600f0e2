package io.synap.server.data.collection.sorted;

import static io.synap.server.data.collection.sorted.Geohash.EARTH_RADIUS_METERS;
import static io.synap.server.data.collection.sorted.Geohash.LATITUDE_MAX;
import static io.synap.server.data.collection.sorted.Geohash.LONGITUDE_MAX;
import static io.synap.server.data.collection.sorted.Geohash.RADIANS_PER_DEGREE;

import java.util.ArrayList;
import java.util.List;

/**
 * The circle or box of a geo search, and the geohash cells that cover it. The choice of cells follows Redis's
 * geohash_helper.c.
 *
 * @param halfWidth in meters; the radius of a circle
 * @param halfHeight in meters; the radius of a circle
 */
record GeoArea(double longitude, double latitude, double halfWidth, double halfHeight, boolean isBox) {
    /** The score range of a geohash cell; {@code to} is exclusive. */
    record Scores(long from, long to) {}

    private static final double HALF_EQUATOR_METERS = 20037726.37;

    /** The steps east and north to a cell and its neighbours. Their order is that of unsorted results in Redis. */
    private static final int[][] NEIGHBOURS = {
        {0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}
    };

    /**
     * Returns the distance in meters from the centre to the position that a geohash score encodes; -1 if it lies
     * outside the area.
     */
    double metersTo(double score) {
        double otherLongitude = Geohash.longitude(score);
        double otherLatitude = Geohash.latitude(score);
        if (isBox
                && (Geohash.metersNorth(otherLatitude, latitude) > halfHeight
                        || Geohash.meters(otherLongitude, otherLatitude, longitude, otherLatitude) > halfWidth)) {
            return -1;
        }
        double meters = Geohash.meters(longitude, latitude, otherLongitude, otherLatitude);
        return isBox || meters <= halfWidth ? meters : -1;
    }

    /** Up to nine cells of one size that cover the area. */
    List<Scores> cells() {
        double latitudeDelta = halfHeight / EARTH_RADIUS_METERS / RADIANS_PER_DEGREE;
        double polewardLatitude = latitude < 0 ? latitude - latitudeDelta : latitude + latitudeDelta;
        double longitudeDelta =
                halfWidth / EARTH_RADIUS_METERS / Math.cos(polewardLatitude * RADIANS_PER_DEGREE) / RADIANS_PER_DEGREE;
        int bits = bits();
        // If the 3 by 3 cells do not cover the area, double the cell size.
        if (bits > 1
                && !(new Axis(longitude, longitudeDelta, LONGITUDE_MAX, bits).isCovered()
                        && new Axis(latitude, latitudeDelta, LATITUDE_MAX, bits).isCovered())) {
            bits--;
        }
        Axis columns = new Axis(longitude, longitudeDelta, LONGITUDE_MAX, bits);
        Axis rows = new Axis(latitude, latitudeDelta, LATITUDE_MAX, bits);
        int shift = 2 * (Geohash.BITS - bits);
        List<Scores> cells = new ArrayList<>();
        for (int[] step : NEIGHBOURS) {
            long hash = Geohash.interleave(columns.cell(step[0]), rows.cell(step[1]));
            Scores scores = new Scores(hash << shift, (hash + 1) << shift);
            if (columns.reaches(step[0]) && rows.reaches(step[1]) && !cells.contains(scores)) {
                cells.add(scores);
            }
        }
        return cells;
    }

    /**
     * Estimates the geohash bits per coordinate at which a cell is about as large as the area, like Redis's
     * geohashEstimateStepsByRadius.
     */
    private int bits() {
        double meters = isBox ? Math.sqrt(halfWidth * halfWidth + halfHeight * halfHeight) : halfWidth;
        if (meters == 0) {
            return Geohash.BITS;
        }
        // Start one level coarser as a margin. Cells narrow towards the poles, so drop another level beyond 66 degrees,
        // and again beyond 80.
        int bits = Math.abs(latitude) > 80 ? -3 : Math.abs(latitude) > 66 ? -2 : -1;
        for (; meters < HALF_EQUATOR_METERS; meters *= 2) {
            bits++;
        }
        return Math.clamp(bits, 1, Geohash.BITS);
    }

    /**
     * The area's extent along one coordinate, {@code centre ± reach} degrees, on a wrapping grid from {@code -max} to
     * {@code max}. A step of -1, 0 or 1 selects the cell before, at or after the centre.
     */
    private record Axis(double centre, double reach, double max, int bits) {
        long cell(int step) {
            long centreCell = Geohash.cell(centre, max, bits);
            return step == 0 ? centreCell : (centreCell + step) & ((1L << bits) - 1);
        }

        /** Whether the area ends within the two neighbours. */
        boolean isCovered() {
            return end(1) >= centre + reach && start(-1) <= centre - reach;
        }

        /** Whether the area extends into the cell at this step. */
        boolean reaches(int step) {
            return step == 0 || bits == 1 || (step > 0 ? end(0) <= centre + reach : start(0) >= centre - reach);
        }

        private double start(int step) {
            return Geohash.edge(cell(step), max, bits);
        }

        private double end(int step) {
            return Geohash.edge(cell(step) + 1, max, bits);
        }
    }
}
