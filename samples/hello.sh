#!/bin/sh
# A program that knows nothing of Crux: crux run samples/hello.sh --as hello_1 -n 3
while true; do
    echo "hello from process $$"
    sleep 2
done
