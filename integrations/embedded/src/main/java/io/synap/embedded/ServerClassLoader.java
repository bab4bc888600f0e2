package io.synap.embedded;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/**
 * Loads the server and its libraries from the jars that are nested in this artifact. Of the application it sees only the
 * client and its API types, so libraries cannot detect the application's classes or service files. Thread-safe.
 *
 * <p>All servers share one instance, because native libraries and JIT-compiled code belong to a class loader.
 */
final class ServerClassLoader extends ClassLoader {
    private static final String FOLDER = "META-INF/synap/";
    private static final String ISOLATED_PACKAGE = "io.synap.embedded.isolated.";
    private static final List<String> SHARED_PACKAGES =
            List.of("io.synap.client.", "io.synap.protocol.", "io.synap.embedded.");
    private static final ClassLoader APPLICATION = ServerClassLoader.class.getClassLoader();

    private static @Nullable ServerClassLoader instance;

    static {
        registerAsParallelCapable();
    }

    private final List<JarFile> jars;

    private ServerClassLoader(List<JarFile> jars) {
        super("synap-embedded", getPlatformClassLoader());
        this.jars = List.copyOf(jars);
    }

    static synchronized ServerClassLoader instance() throws IOException {
        if (instance == null) {
            List<JarFile> jars = new ArrayList<>();
            try (InputStream index = openResource(FOLDER + "class-path")) {
                for (String name : new String(index.readAllBytes(), StandardCharsets.UTF_8).split(":", -1)) {
                    jars.add(extract(FOLDER + name));
                }
            } catch (IOException e) {
                for (JarFile jar : jars) {
                    jar.close();
                }
                throw new IOException("cannot extract the server's libraries to java.io.tmpdir: " + e, e);
            }
            instance = new ServerClassLoader(jars);
        }
        return instance;
    }

    /** The file is deleted as soon as it is open, so a killed JVM leaves nothing behind. */
    private static JarFile extract(String resource) throws IOException {
        Path file = Files.createTempFile("synap-embedded", ".jar");
        try {
            try (InputStream in = openResource(resource);
                    OutputStream out = Files.newOutputStream(file)) {
                in.transferTo(out);
            }
            return new JarFile(file.toFile(), false, ZipFile.OPEN_READ | ZipFile.OPEN_DELETE, Runtime.version());
        } catch (IOException e) {
            Files.deleteIfExists(file);
            throw e;
        }
    }

    private static InputStream openResource(String name) throws IOException {
        InputStream in = APPLICATION.getResourceAsStream(name);
        if (in == null) {
            throw new IOException(name + " of synap-embedded is not on the class path");
        }
        return in;
    }

    EmbeddedSynap startServer(List<String> settings) throws IOException {
        try {
            return loadClass(ISOLATED_PACKAGE + "IsolatedServer")
                    .asSubclass(EmbeddedSynap.class)
                    .getConstructor(List.class)
                    .newInstance(settings);
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw new IllegalStateException(
                    "cannot load the server; synap-embedded and synap-client must have the same version", e);
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        String path = name.replace('.', '/') + ".class";
        try {
            if (name.startsWith(ISOLATED_PACKAGE)) {
                return define(name, openResource(path));
            }
            for (JarFile jar : jars) {
                JarEntry entry = jar.getJarEntry(path);
                if (entry != null) {
                    return define(name, jar.getInputStream(entry));
                }
            }
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
        if (SHARED_PACKAGES.stream().anyMatch(name::startsWith)) {
            return APPLICATION.loadClass(name);
        }
        throw new ClassNotFoundException(name);
    }

    private Class<?> define(String name, InputStream classFile) throws IOException {
        try (classFile) {
            byte[] bytes = classFile.readAllBytes();
            return defineClass(name, bytes, 0, bytes.length);
        }
    }

    @Override
    protected @Nullable URL findResource(String name) {
        return urls(name).findFirst().orElse(null);
    }

    @Override
    protected Enumeration<URL> findResources(String name) {
        return Collections.enumeration(urls(name).toList());
    }

    private Stream<URL> urls(String name) {
        return jars.stream().filter(jar -> jar.getJarEntry(name) != null).map(jar -> url(jar, name));
    }

    private URL url(JarFile jar, String name) {
        URLStreamHandler handler = new URLStreamHandler() {
            @Override
            protected URLConnection openConnection(URL location) {
                return new URLConnection(location) {
                    @Override
                    public void connect() {}

                    @Override
                    public InputStream getInputStream() throws IOException {
                        return jar.getInputStream(jar.getJarEntry(name));
                    }
                };
            }
        };
        try {
            return new URL("synap-embedded", "", -1, "/" + jars.indexOf(jar) + "/" + name, handler);
        } catch (MalformedURLException e) {
            throw new UncheckedIOException(e);
        }
    }
}
