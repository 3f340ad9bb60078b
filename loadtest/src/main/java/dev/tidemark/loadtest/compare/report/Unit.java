package dev.tidemark.loadtest.compare.report;

import java.util.Locale;

/** What a figure counts. */
public enum Unit {
    EVENTS("events/s"),
    REQUESTS("requests/s"),
    DELIVERIES("deliveries/s"),
    MICROSECONDS("µs"),
    BYTES("bytes"),
    MILLISECONDS("ms"),
    SECONDS("s"),
    PERCENT("%");

    private final String sign;

    Unit(String sign) {
        this.sign = sign;
    }

    public String sign() {
        return sign;
    }

    /** With its unit. */
    public String shown(double value) {
        return number(value) + " " + sign;
    }

    /** Without its unit. */
    public String number(double value) {
        String format = switch (this) {
            case EVENTS, REQUESTS, DELIVERIES -> "%,.0f";
            case BYTES -> "%,.1f";
            case MILLISECONDS -> "%.3f";
            case MICROSECONDS, SECONDS, PERCENT -> "%.2f";
        };
        return String.format(Locale.ROOT, format, value);
    }
}
