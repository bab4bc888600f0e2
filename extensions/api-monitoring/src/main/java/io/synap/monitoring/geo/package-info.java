/** Geolocates a request by its headers or its IP address. */
@NullMarked
package io.synap.monitoring.geo;

import org.jspecify.annotations.NullMarked;
