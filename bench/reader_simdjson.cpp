/* SPDX-License-Identifier: BSD-3-Clause
 *
 * reader.c with simdjson in place of the engine. payloads.py compiles it if simdjson is installed.
 *
 *     reader_simdjson dom|on-demand FILTER… < PAYLOADS
 *
 * It knows only the filters .a.b>1, .a.b[*].c>1 and .a.b[key:text].c>1. Unlike the engine, it does not copy a payload,
 * and stops at the first element that fits. */
#include <simdjson.h>

#include <ctime>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

struct filter {
    std::vector<std::string> names; /* before the brackets */
    std::string key, text, member;
    double limit;
};

static std::string take_until(std::istream &in, char end) {
    std::string text;
    std::getline(in, text, end);
    return text;
}

static filter parse_filter(const char *expression) {
    filter result;
    std::istringstream all(expression + 1);
    std::istringstream path(take_until(all, '>'));
    std::istringstream names(take_until(path, '['));
    std::istringstream brackets(take_until(path, ']'));
    while (names.good()) {
        result.names.push_back(take_until(names, '.'));
    }
    result.key = take_until(brackets, ':');
    brackets >> result.text;
    path.ignore() >> result.member;
    all >> result.limit;
    return result;
}

template <typename Document> static bool matches(Document &document, const filter &wanted) {
    auto value = document[wanted.names[0]];
    for (size_t i = 1; i < wanted.names.size(); i++) {
        value = value[wanted.names[i]];
    }
    if (wanted.key.empty()) {
        return double(value) > wanted.limit;
    }
    for (auto element : value.get_array()) {
        if (wanted.text.empty() && double(element[wanted.member]) > wanted.limit) {
            return true;
        }
        if (!wanted.text.empty() && std::string_view(element[wanted.key]) == wanted.text) {
            return double(element[wanted.member]) > wanted.limit;
        }
    }
    return false;
}

static std::vector<filter> filters;
static std::vector<simdjson::padded_string> payloads;

static size_t count_with_dom() {
    static simdjson::dom::parser parser;
    size_t n = 0;
    for (const auto &payload : payloads) {
        simdjson::dom::element document = parser.parse(payload);
        for (const auto &wanted : filters) {
            n += matches(document, wanted);
        }
    }
    return n;
}

static size_t count_on_demand() {
    static simdjson::ondemand::parser parser;
    size_t n = 0;
    for (const auto &payload : payloads) {
        simdjson::ondemand::document document = parser.iterate(payload);
        for (const auto &wanted : filters) {
            n += matches(document, wanted);
            document.rewind();
        }
    }
    return n;
}

int main(int argc, char **argv) {
    if (argc < 3) {
        std::cerr << "reader_simdjson: give dom or on-demand, and filters\n";
        return EXIT_FAILURE;
    }
    const auto count_matches = std::string(argv[1]) == "dom" ? count_with_dom : count_on_demand;
    for (int i = 2; i < argc; i++) {
        filters.push_back(parse_filter(argv[i]));
    }
    for (std::string text; std::getline(std::cin, text, '\0');) {
        payloads.emplace_back(text);
    }
    count_matches(); /* warms the caches */
    const clock_t start = clock();
    const size_t n_matches = count_matches();
    const double us = double(clock() - start) * 1e6 / CLOCKS_PER_SEC / double(payloads.size());
    std::cout << payloads.size() << ' ' << n_matches << ' ' << us << '\n';
}
