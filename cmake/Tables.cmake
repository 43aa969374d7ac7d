# Tables that the program carries, made from Debian's data by the small programs in cmake/tables/.
# Neither ICU nor the texts have to be there when it runs.
pkg_check_modules(icu REQUIRED IMPORTED_TARGET icu-i18n icu-uc)

# alloy_table(NAME <argument>...)
# Builds cmake/tables/NAME.cc and runs it, which writes the C++ file generated/NAME.cc.
function(alloy_table name)
  set(output ${CMAKE_BINARY_DIR}/generated/${name}.cc)
  add_executable(write_${name} EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/cmake/tables/${name}.cc)
  set_target_properties(write_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/generated)
  add_custom_command(OUTPUT ${output} COMMAND write_${name} ${output} ${ARGN} DEPENDS write_${name})
  target_sources(alloy_tables PRIVATE ${output})
endfunction()

add_library(alloy_tables STATIC)

alloy_table(date_names)
target_link_libraries(write_date_names PRIVATE PkgConfig::icu)

# These have the most ordinary prose. Other packages add files to the folder, which mustn't change the table.
set(texts art computers cookie definitions drugs education food fortunes humorists kids law literature love
    medicine miscellaneous people platitudes politics science songs-poems sports wisdom work)
list(TRANSFORM texts PREPEND ${ALLOY_ENGLISH_TEXTS}/)
alloy_table(letter_pairs ${texts})
