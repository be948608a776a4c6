/*
 * Prints the offsets and keys of a topic, in C++17: the handle closes itself, and errors are
 * exceptions.
 *
 *     raii HOST:PORT|LOG-DIRECTORY TOPIC
 */
#include <krc.h>

#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

namespace {

using consumer_ptr = std::unique_ptr<krc, decltype(&krc_close)>;

void check(int rc, const krc_error &error)
{
    if (rc < 0)
        throw std::runtime_error(error.message);
}

consumer_ptr open(const std::string &source)
{
    krc_error error{};
    krc *consumer = nullptr;
    bool is_cluster = source.find(':') != std::string::npos;
    const char *properties[] = {is_cluster ? "bootstrap.servers" : "log.dirs", source.c_str(), nullptr};
    check(krc_open_with(&consumer, properties, &error), error);
    return {consumer, krc_close};
}

std::string_view text(krc_bytes bytes)
{
    return {reinterpret_cast<const char *>(bytes.data), bytes.len};
}

// Returns whether records are missing, or may be.  krc prints which ones.
bool print(const std::string &source, const char *topic)
{
    consumer_ptr consumer = open(source);
    krc_error error{};
    krc_message m{};
    bool incomplete = false;
    check(krc_load_topics(consumer.get(), &topic, 1, &error), error); // the topic must exist
    check(krc_subscribe(consumer.get(), topic, KRC_EARLIEST, KRC_PRESENT_END, &error), error);
    while (int rc = krc_read(consumer.get(), -1, &m, &error)) {
        if (rc == 1)
            std::cout << m.record.offset << ' ' << text(m.record.key) << '\n';
        else if (rc == KRC_E_LOST || rc == KRC_E_INCOMPLETE)
            incomplete = true;
        else
            check(rc, error);
    }
    if (!std::cout.flush())
        throw std::runtime_error("cannot write");
    return incomplete;
}

}

int main(int argc, char **argv)
{
    if (argc != 3) {
        std::cerr << "usage: raii HOST:PORT|LOG-DIRECTORY TOPIC\n";
        return 2;
    }
    try {
        return print(argv[1], argv[2]) ? 3 : 0;
    } catch (const std::exception &failure) {
        std::cerr << failure.what() << '\n';
        return 1;
    }
}
