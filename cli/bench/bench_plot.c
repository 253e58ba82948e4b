#include "bench.h"

#include <math.h>

enum {
    WIDTH = 960,
    HEIGHT = 300, /* of one panel */
    LEFT = 70,
    RIGHT = 90,
    TOP = 40,
    BOTTOM = 30,
};

typedef double value_of(const struct bench_second *s);

static double per_s(const struct bench_second *s) {
    return s->per_s;
}
static double p50_ms(const struct bench_second *s) {
    return s->p50_ms;
}
static double p99_ms(const struct bench_second *s) {
    return s->p99_ms;
}

/* Escape text for XML. */
static void print_text(FILE *out, const char *text) {
    for (; *text; text++)
        if (*text == '<' || *text == '&')
            fprintf(out, "&#%d;", *text);
        else if ((unsigned char)*text >= ' ')
            fputc(*text, out);
}

/* ---- one panel: a linear axis from 0, or a logarithmic one over whole powers of ten */

struct axis {
    int y; /* top edge of the panel */
    double low, high;
    bool log;
};

static double y_of(const struct axis *a, double value) {
    double share =
        a->log ? log10(fmax(value, a->low) / a->low) / log10(a->high / a->low) : value / a->high;
    return a->y + HEIGHT - BOTTOM - (HEIGHT - TOP - BOTTOM) * share;
}

/* 1, 2 or 5 times a power of ten, at least value. */
static double round_up(double value) {
    double power = pow(10, floor(log10(fmax(value, 1e-3))));
    return value <= power       ? power
           : value <= 2 * power ? 2 * power
           : value <= 5 * power ? 5 * power
                                : 10 * power;
}

static void grid_line(FILE *out, const struct axis *a, double value) {
    double at = y_of(a, value);
    fprintf(out, "<line x1='%d' x2='%d' y1='%.1f' y2='%.1f' stroke='#ddd'/>\n", LEFT, WIDTH - RIGHT,
            at, at);
    fprintf(out, "<text x='%d' y='%.1f' text-anchor='end'>%g</text>\n", LEFT - 6, at + 4, value);
}

static void draw_frame(FILE *out, const struct axis *a, size_t count, const char *unit) {
    if (a->log)
        for (int i = 0; i <= (int)lround(log10(a->high / a->low)); i++)
            grid_line(out, a, a->low * pow(10, i));
    else
        for (int i = 0; i <= 4; i++)
            grid_line(out, a, a->high * i / 4);
    fprintf(out, "<text x='%d' y='%d'>%s</text>\n", LEFT, a->y + TOP - 12, unit);
    fprintf(out, "<text x='%d' y='%d' text-anchor='end'>%zu s</text>\n", WIDTH - RIGHT,
            a->y + HEIGHT - 12, count);
}

static void draw_curve(FILE *out, const struct axis *a, const struct bench_second *s, size_t count,
                       value_of *of, const char *color, const char *name) {
    double at = 0;
    fprintf(out, "<polyline fill='none' stroke-width='1.5' stroke='%s' points='", color);
    for (size_t i = 0; i < count; i++) {
        at = y_of(a, of(&s[i]));
        fprintf(out, "%.1f,%.1f ", LEFT + (WIDTH - LEFT - RIGHT) * (double)(i + 1) / (double)count,
                at);
    }
    fprintf(out, "'/>\n<text x='%d' y='%.1f' fill='%s'>%s</text>\n", WIDTH - RIGHT + 6, at + 4,
            color, name);
}

void bench_plot(FILE *out, const char *title, const struct bench_second *seconds, size_t count) {
    struct axis rate = {.y = 20, .high = 1}, slow = {20 + HEIGHT, 0.1, 10, true};
    for (size_t i = 0; i < count; i++) {
        rate.high = fmax(rate.high, round_up(seconds[i].per_s));
        while (slow.high < seconds[i].p99_ms)
            slow.high *= 10;
    }
    fprintf(out,
            "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' "
            "font-family='sans-serif' font-size='12'>\n<rect width='100%%' height='100%%' "
            "fill='white'/>\n<text x='%d' y='18' font-size='14'>",
            WIDTH, 2 * HEIGHT + 20, LEFT);
    print_text(out, title);
    fprintf(out, "</text>\n");
    draw_frame(out, &rate, count, "requests per second");
    draw_curve(out, &rate, seconds, count, per_s, "#2a7f4f", "served");
    draw_frame(out, &slow, count, "latency in milliseconds");
    draw_curve(out, &slow, seconds, count, p50_ms, "#2a7f4f", "median");
    draw_curve(out, &slow, seconds, count, p99_ms, "#d98c1f", "p99");
    fprintf(out, "</svg>\n");
}
