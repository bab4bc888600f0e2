package io.synap.monitoring.geo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.http.GeoLocation;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GeoLocatorTest {
    private static final Map<String, Object> CITY = Map.of(
            "country", Map.of("iso_code", "SE", "names", Map.of("en", "Sweden")),
            "subdivisions", List.of(Map.of("iso_code", "E")),
            "city", Map.of("names", Map.of("en", "Linköping")),
            "location", Map.of("latitude", 58.4167, "longitude", 15.6167));

    @TempDir
    Path folder;

    private GeoLocator geography() {
        GeoLocator geography = new GeoLocator("x-country", file().toString());
        geography.refresh();
        return geography;
    }

    private Path file() {
        return folder.resolve("places.mmdb");
    }

    private GeoLocation locate(Map<String, String> headers) {
        return geography().locate(name -> headers.getOrDefault(name, ""), "10.0.0.1");
    }

    private static GeoLocation country(String code, GeoLocation.Source source) {
        return new GeoLocation(code, "", "", Double.NaN, Double.NaN, source);
    }

    @Test
    void locationIsTakenFromCdnHeaderElseFromCustomHeaderElseFromIpLookup() throws IOException {
        assertThat(locate(Map.of())).isEqualTo(GeoLocation.NONE);
        write(CITY);
        assertThat(locate(Map.of("cf-ipcountry", "DE", "x-country", "fr")))
                .isEqualTo(country("DE", GeoLocation.Source.PLATFORM));
        assertThat(locate(Map.of("cf-ipcountry", "XX", "x-country", "fr")))
                .isEqualTo(country("FR", GeoLocation.Source.HEADER));
        assertThat(locate(Map.of("cf-ipcountry", "T1", "x-country", "<b>", "x-nf-geo", "{")))
                .isEqualTo(new GeoLocation("SE", "E", "Linköping", 58.4167, 15.6167, GeoLocation.Source.IP));
    }

    @Test
    void parsesGeoHeadersOfEachHostingPlatform() {
        String netlify = """
            {"city":"São Paulo","country":{"code":"BR"},"subdivision":{"code":"SP"},"latitude":-23.5,"longitude":-46.6}\
            """;
        assertThat(List.of(
                        Map.of(
                                "cf-ipcountry",
                                "BR",
                                "cf-region",
                                "SP",
                                "cf-ipcity",
                                new String("São Paulo".getBytes(UTF_8), ISO_8859_1),
                                "cf-iplatitude",
                                "-23.5",
                                "cf-iplongitude",
                                "-46.6"),
                        Map.of(
                                "x-vercel-ip-country",
                                "BR",
                                "x-vercel-ip-country-region",
                                "SP",
                                "x-vercel-ip-city",
                                "S%C3%A3o%20Paulo",
                                "x-vercel-ip-latitude",
                                "-23.5",
                                "x-vercel-ip-longitude",
                                "-46.6"),
                        Map.of(
                                "cloudfront-viewer-country",
                                "BR",
                                "cloudfront-viewer-country-region",
                                "SP",
                                "cloudfront-viewer-city",
                                "São Paulo",
                                "cloudfront-viewer-latitude",
                                "-23.50",
                                "cloudfront-viewer-longitude",
                                "-46.60"),
                        Map.of(
                                "x-appengine-country",
                                "BR",
                                "x-appengine-region",
                                "SP",
                                "x-appengine-city",
                                "São Paulo",
                                "x-appengine-citylatlong",
                                "-23.5,-46.6"),
                        Map.of("x-nf-geo", Base64.getEncoder().encodeToString(netlify.getBytes(UTF_8)))))
                .extracting(this::locate)
                .containsOnly(new GeoLocation("BR", "SP", "São Paulo", -23.5, -46.6, GeoLocation.Source.PLATFORM));
        assertThat(locate(Map.of(
                        "x-appengine-country",
                        "US",
                        "x-appengine-city",
                        "?",
                        "x-appengine-citylatlong",
                        "0.000000,0.000000")))
                .isEqualTo(country("US", GeoLocation.Source.PLATFORM));
    }

    @Test
    void refreshLoadsReplacedDatabaseAndIgnoresCorruptFile() throws IOException {
        write(CITY);
        GeoLocator geography = geography();
        assertThat(List.of("::ffff:10.0.0.1", "10.0.0.1:4711", "[::ffff:10.0.0.1]:4711"))
                .extracting(ip -> geography.locate(ip).country())
                .containsOnly("SE");
        assertThat(List.of("192.0.2.1", "2001:db8::1", "localhost", ""))
                .extracting(ip -> geography.locate(ip))
                .containsOnly(GeoLocation.NONE);

        Files.writeString(file(), "half a file");
        geography.refresh();
        assertThat(geography.locate("10.0.0.2").country()).isEqualTo("SE");

        write(Map.of("country_code", "NO"));
        geography.refresh();
        assertThat(geography.locate("10.0.0.2")).isEqualTo(country("NO", GeoLocation.Source.IP));
    }

    /**
     * Writes an IPv4 MaxMind database with one tree node that maps the lower half of the address space to this entry.
     */
    private void write(Map<String, Object> entry) throws IOException {
        ByteBuffer out = ByteBuffer.allocate(1024);
        out.put(new byte[] {0, 0, 17, 0, 0, 1}).put(new byte[16]);
        put(entry, out);
        out.put("\u00ab\u00cd\u00efMaxMind.com".getBytes(ISO_8859_1));
        put(
                Map.of(
                        "binary_format_major_version",
                        2,
                        "binary_format_minor_version",
                        0,
                        "build_epoch",
                        BigInteger.ONE,
                        "database_type",
                        "test",
                        "languages",
                        List.of(),
                        "description",
                        Map.of(),
                        "ip_version",
                        4,
                        "node_count",
                        1L,
                        "record_size",
                        24),
                out);
        Files.write(file(), Arrays.copyOf(out.array(), out.position()));
    }

    /**
     * Encodes a value in MaxMind DB format. The control byte holds the type and size; a type above 7 goes into the next
     * byte.
     */
    private static void put(Object value, ByteBuffer out) {
        switch (value) {
            case String text ->
                out.put((byte) (2 << 5 | text.getBytes(UTF_8).length)).put(text.getBytes(UTF_8));
            case Double number -> out.put((byte) (3 << 5 | 8)).putDouble(number);
            case Integer number -> out.put((byte) (5 << 5 | 1)).put(number.byteValue());
            case Long number -> out.put((byte) (6 << 5 | 1)).put(number.byteValue());
            case BigInteger number -> out.put(new byte[] {1, 9 - 7, number.byteValue()});
            case List<?> list -> {
                out.put(new byte[] {(byte) list.size(), 11 - 7});
                list.forEach(each -> put(each, out));
            }
            case Map<?, ?> map -> {
                out.put((byte) (7 << 5 | map.size()));
                map.forEach((name, each) -> List.of(name, each).forEach(part -> put(part, out)));
            }
            default -> throw new IllegalArgumentException(value.toString());
        }
    }
}
