package io.synap.logs.query.semantic;

import io.synap.analysis.meaning.Encoder;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import org.slf4j.LoggerFactory;

/** Loads a node's encoder. Stateless. */
final class EmbeddingEncoderLoader {
    private EmbeddingEncoderLoader() {}

    /**
     * Loads the encoder from the jars in a folder. A separate class loader leaves the server's class path and startup
     * cache unchanged.
     *
     * @param folder empty for the built-in encoder, which is also the fallback if loading fails
     */
    static Encoder load(String folder) {
        if (folder.isEmpty()) {
            return new LexicalEmbeddingEncoder();
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of(folder), "*.jar")) {
            List<URL> jars = new ArrayList<>();
            for (Path jar : files) {
                jars.add(jar.toUri().toURL());
            }
            // The loader is never closed, because Java cannot unload a model's native library.
            ClassLoader loader = new URLClassLoader(jars.toArray(URL[]::new), Encoder.class.getClassLoader()) {
                @Override
                public Enumeration<URL> getResources(String name) throws IOException {
                    // Look up service providers only in these jars, not in the parent loader.
                    return findResources(name);
                }
            };
            return ServiceLoader.load(Encoder.class, loader)
                    .findFirst()
                    .orElseThrow(() -> new IOException("no jar in this folder has an encoder"));
        } catch (IOException | ServiceConfigurationError | LinkageError e) {
            LoggerFactory.getLogger(EmbeddingEncoderLoader.class)
                    .error("the model in {} cannot be loaded; the built-in encoder is used until a restart", folder, e);
            return new LexicalEmbeddingEncoder();
        }
    }
}
