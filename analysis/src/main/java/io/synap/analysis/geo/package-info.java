/** Geolocates a request by its headers or its IP address. */
@NullMarked
package io.synap.analysis.geo;

import org.jspecify.annotations.NullMarked;
