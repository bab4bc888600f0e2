package io.synap.monitoring.geo;

import com.maxmind.db.CHMCache;
import com.maxmind.db.Reader;
import io.synap.extension.http.GeoLocation;
import io.synap.extension.text.SnakeCaseJson;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Geolocates a request by platform headers, the configured header or the IP address, in that order. Thread-safe. */
public final class GeoLocator {
    private static final Logger LOG = LoggerFactory.getLogger(GeoLocator.class);

    /** The cache is cleared when it reaches this many addresses. */
    private static final int CACHED_MAX = 10_000;

    /** Some proxies append the port to the client address. */
    private static final Pattern WITH_PORT = Pattern.compile("([\\d.]+):\\d+|\\[(.+)]:\\d+");

    private record Database(Reader reader, Map<String, GeoLocation> cache) {}

    private final String header;
    private final String fileName;
    private volatile @Nullable Database database;

    /** The file's fingerprint at its last read. Guarded by this. */
    private String fingerprint = "";

    /**
     * The database is not loaded until {@link #refresh}.
     *
     * @param header the lower-case name of the country header, or empty
     * @param fileName the path of the MMDB database, or empty
     */
    public GeoLocator(String header, String fileName) {
        this.header = header;
        this.fileName = fileName;
    }

    /**
     * Reloads the database if the file has changed, and keeps the previous one if the file is unreadable. Call before
     * each batch.
     */
    public synchronized void refresh() {
        if (fileName.isEmpty()) {
            return;
        }
        String previousFingerprint = fingerprint;
        try {
            fingerprint = "missing";
            Path file = Path.of(fileName);
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            fingerprint = attributes.fileKey() + " " + attributes.size() + " " + attributes.lastModifiedTime();
            if (!fingerprint.equals(previousFingerprint)) {
                database = new Database(open(file), new ConcurrentHashMap<>());
            }
        } catch (IOException | RuntimeException e) {
            if (!fingerprint.equals(previousFingerprint)) {
                LOG.warn("monitor.geo_file cannot be read: {}", e.toString());
            }
        }
    }

    /**
     * Memory-maps a temporary copy, so that the original can be overwritten safely. It is unmapped when the reader is
     * garbage-collected.
     */
    private static Reader open(Path file) throws IOException {
        Path copy = Files.createTempFile("synap-", ".mmdb");
        try {
            try (OutputStream out = Files.newOutputStream(copy)) {
                Files.copy(file, out);
            }
            return new Reader(copy.toFile(), Reader.FileMode.MEMORY_MAPPED, new CHMCache(512));
        } finally {
            Files.delete(copy);
        }
    }

    /** @param headers maps a lower-case header name to its value, or to an empty string */
    public GeoLocation locate(UnaryOperator<String> headers, String ip) {
        GeoLocation location = GeoLocationParser.ofHeaders(headers, header);
        return location.isKnown() ? location : locate(ip);
    }

    /** Looks up an IP literal. Any other string has no location and never triggers a DNS lookup. */
    public GeoLocation locate(String ip) {
        Database current = database;
        if (current == null || ip.isEmpty()) {
            return GeoLocation.NONE;
        }
        GeoLocation location = current.cache().get(ip);
        if (location == null) {
            location = find(current.reader(), ip);
            if (current.cache().size() >= CACHED_MAX) {
                current.cache().clear();
            }
            current.cache().put(ip, location);
        }
        return location;
    }

    private static GeoLocation find(Reader reader, String ip) {
        Matcher withPort = WITH_PORT.matcher(ip);
        try {
            InetAddress address =
                    InetAddress.ofLiteral(withPort.matches() ? withPort.group(withPort.group(1) == null ? 2 : 1) : ip);
            // An IPv4-only database would misread the prefix of an IPv6 address as an IPv4 address.
            boolean isCovered =
                    address instanceof Inet4Address || reader.getMetadata().ipVersion() == 6;
            Map<?, ?> databaseEntry = isCovered ? reader.get(address, Map.class) : null;
            return databaseEntry == null
                    ? GeoLocation.NONE
                    : GeoLocationParser.ofJson(SnakeCaseJson.MAPPER.valueToTree(databaseEntry), GeoLocation.Source.IP);
        } catch (IOException | RuntimeException e) {
            LOG.debug("an address is invalid, or its entry in monitor.geo_file is damaged", e);
            return GeoLocation.NONE;
        }
    }
}
