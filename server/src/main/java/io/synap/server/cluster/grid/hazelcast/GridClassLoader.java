package io.synap.server.cluster.grid.hazelcast;

/**
 * Restricts the classes that Hazelcast may load by name. Its DataSerializable and Compact formats would otherwise
 * instantiate any class that a packet names. Thread-safe.
 */
final class GridClassLoader extends ClassLoader {
    GridClassLoader() {
        super(GridClassLoader.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        // Load first: Hazelcast probes for optional libraries, so a missing class must throw ClassNotFoundException. A
        // forbidden class must not, because Hazelcast would then try other class loaders.
        Class<?> loaded = super.loadClass(name, resolve);
        if (!name.startsWith("com.hazelcast.") && !name.startsWith("io.vertx.spi.cluster.hazelcast.")) {
            throw new SecurityException("the grid does not load " + name);
        }
        return loaded;
    }
}
