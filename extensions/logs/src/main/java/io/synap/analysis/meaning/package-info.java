/** The service provider interface for embedding models. Third-party jars depend on this package name. */
@NullMarked
package io.synap.analysis.meaning;

import org.jspecify.annotations.NullMarked;
