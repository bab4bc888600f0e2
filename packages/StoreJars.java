import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * Copies jars without compression: {@code java StoreJars.java FROM TO}. A package of such jars is smaller, because it
 * compresses what the classes of a jar have in common. Native libraries for other systems than this one are left out: the
 * package's Java runtime does not run there either. So is most of Bouncy Castle, of which the server uses only Argon2.
 */
final class StoreJars {
    private static final String NATIVE = "META-INF/native/";
    private static final Pattern NATIVE_OF_JNA = Pattern.compile("com/sun/jna/([^/]+-[^/]+)/.*");
    private static final Pattern UNUSED =
            Pattern.compile("(META-INF/versions/\\d+/)?org/bouncycastle/(pqc|jcajce|jce)/.*|META-INF/BC[^/]*"
                    + "|META-INF/services/java.security.Provider");
    private static final boolean MAC = System.getProperty("os.name").startsWith("Mac");
    private static final boolean ARM = System.getProperty("os.arch").equals("aarch64");

    private StoreJars() {}

    public static void main(String[] arguments) throws IOException {
        Path to = Files.createDirectories(Path.of(arguments[1]));
        List<Path> jars;
        try (Stream<Path> files = Files.list(Path.of(arguments[0]))) {
            jars = files.filter(file -> file.toString().endsWith(".jar")).toList();
        }
        for (Path jar : jars) {
            try (InputStream in = Files.newInputStream(jar);
                    OutputStream out = Files.newOutputStream(to.resolve(jar.getFileName()))) {
                copy(new ZipInputStream(in), new ZipOutputStream(out));
            }
        }
    }

    private static void copy(ZipInputStream from, ZipOutputStream to) throws IOException {
        to.setMethod(ZipOutputStream.STORED);
        for (ZipEntry entry = from.getNextEntry(); entry != null; entry = from.getNextEntry()) {
            if (!isNeeded(entry)) {
                continue;
            }
            byte[] content = from.readAllBytes();
            CRC32 crc = new CRC32();
            crc.update(content);
            ZipEntry stored = new ZipEntry(entry.getName());
            stored.setTimeLocal(entry.getTimeLocal());
            stored.setSize(content.length);
            stored.setCrc(crc.getValue());
            to.putNextEntry(stored);
            to.write(content);
        }
        to.finish();
    }

    private static boolean isNeeded(ZipEntry entry) {
        String name = entry.getName();
        Matcher jna = NATIVE_OF_JNA.matcher(name);
        if (jna.matches()) {
            return jna.group(1).equals((MAC ? "darwin-" : "linux-") + (ARM ? "aarch64" : "x86-64"));
        }
        if (name.startsWith(NATIVE) && !entry.isDirectory()) {
            return isForThisSystem(name);
        }
        return !UNUSED.matcher(name).matches();
    }

    private static boolean isForThisSystem(String library) {
        String system = MAC ? ".jnilib" : System.mapLibraryName("");
        String processor = ARM ? "aarch_64" : "x86_64";
        return library.endsWith(system.substring(system.indexOf('.'))) && library.contains(processor);
    }
}
