# The only library that uses gRPC. libgrpc is linked by name, because pkg-config would add 60
# libraries that its shared object already depends on.
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
file(GLOB parts CONFIGURE_DEPENDS client/*.c server/*.c)
tc_library(rpc LINK env_posix base proto grpc gpr OpenSSL::SSL Threads::Threads SOURCES ${parts})
